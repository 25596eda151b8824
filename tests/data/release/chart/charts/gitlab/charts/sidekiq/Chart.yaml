apiVersion: v2
name: sidekiq
version: 9.9.1
appVersion: v18.9.1
