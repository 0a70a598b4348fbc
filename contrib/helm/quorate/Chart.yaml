apiVersion: v2
name: quorate
description: A highly available, strictly serializable key-value store with etcd's v3 API
type: application
version: 0.8.0
appVersion: "0.8.0"
kubeVersion: ">=1.25.0-0"
