image: redis:7.4
maxmemory: 64mb
size: 1Gi
