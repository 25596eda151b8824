disable_mlock = true
listener "tcp" {
  tls_disable     = true
  address         = "0.0.0.0:8200"
  cluster_address = "0.0.0.0:8201"
}
storage "raft" {
  path = "/vault/data"
  retry_join { leader_api_addr = "http://vault-0.vault-internal:8200" }
}
seal "transit" {
  address    = "http://seal:8200"
  token      = "test-token"
  key_name   = "unseal"
  mount_path = "transit/"
}
service_registration "kubernetes" {}
