// Package embed takes the place of etcd's package of that name in Kubernetes' tests. Instead of running a server
// in the test process, it asks the service at CLUSTER_SERVICE_URL for an empty cluster of real processes.
// It declares only what those tests use.
package embed

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"os"
	"time"

	"go.etcd.io/etcd/client/pkg/v3/transport"
)

// Config holds the settings that a test asks for.
type Config struct {
	QuotaBackendBytes           int64
	WatchProgressNotifyInterval time.Duration
	ClientTLSInfo               transport.TLSInfo

	// The service chooses names, addresses and directories, and its members always sync.
	Name, Dir, InitialCluster             string
	ListenPeerUrls, AdvertisePeerUrls     []url.URL
	ListenClientUrls, AdvertiseClientUrls []url.URL
	UnsafeNoFsync                         bool
	ZapLoggerBuilder                      any
}

func NewConfig() *Config                             { return &Config{} }
func NewZapLoggerBuilder(any) any                    { return nil }
func (*Config) InitialClusterFromName(string) string { return "" }

func (config *Config) flags() []string {
	flags := []string{}
	if config.QuotaBackendBytes != 0 {
		flags = append(flags, fmt.Sprint("--quota-backend-bytes=", config.QuotaBackendBytes))
	}
	if config.WatchProgressNotifyInterval != 0 {
		flags = append(flags, fmt.Sprint("--watch-progress-notify-interval=", config.WatchProgressNotifyInterval))
	}
	return flags
}

// Etcd is a running cluster.
type Etcd struct {
	Server *Server
	errors chan error
}

// Server is the handle of a cluster, which is lent until the service's response is closed.
type Server struct {
	urls     []string
	response io.Closer
}

// StartEtcd returns when all members are ready.
func StartEtcd(config *Config) (*Etcd, error) {
	if !config.ClientTLSInfo.Empty() {
		return nil, fmt.Errorf("the cluster service does not support TLS")
	}
	flags, err := json.Marshal(config.flags())
	if err != nil {
		return nil, err
	}
	response, err := http.Post(os.Getenv("CLUSTER_SERVICE_URL"), "application/json", bytes.NewReader(flags))
	if err != nil {
		return nil, err
	}
	server := &Server{response: response.Body}
	if err := json.NewDecoder(response.Body).Decode(&server.urls); err != nil {
		server.Stop()
		return nil, fmt.Errorf("the cluster did not start: %w", err)
	}
	return &Etcd{Server: server, errors: make(chan error)}, nil
}

func (etcd *Etcd) Err() <-chan error { return etcd.errors }

func (etcd *Etcd) Close() {
	etcd.Server.Stop()
	close(etcd.errors)
}

func (server *Server) Stop()                { _ = server.response.Close() }
func (server *Server) Cluster() *Server     { return server }
func (server *Server) ClientURLs() []string { return server.urls }

func (*Server) ReadyNotify() <-chan struct{} {
	ready := make(chan struct{})
	close(ready)
	return ready
}
