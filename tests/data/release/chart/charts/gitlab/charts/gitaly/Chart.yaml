apiVersion: v2
name: gitaly
version: 9.9.1
appVersion: v18.9.1
