apiVersion: v2
name: gitlab
version: 9.9.1
appVersion: v18.9.1
description: A small test chart with the layout of the GitLab chart. It does not run GitLab.
