apiVersion: v2
name: gitlab
version: 9.9.1
appVersion: v18.9.1
