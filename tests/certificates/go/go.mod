module certificates

// As in etcd 3.7.5, because this line selects the defaults of crypto/tls and crypto/x509.
go 1.26.0
