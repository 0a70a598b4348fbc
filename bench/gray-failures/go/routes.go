package main

import (
	"flag"
	"fmt"
	"os"
	"strings"
)

// routes starts the proxies of drawn clients on the clients' host. Clients with the same route and members share one.
type routes struct {
	cluster *cluster
	started []string
}

const nginxConfig = `daemon off; master_process off; pid %[1]s.pid; events { worker_connections 8192; }
http { access_log off; client_body_temp_path %[1]s.tmp; proxy_temp_path %[1]s.tmp; fastcgi_temp_path %[1]s.tmp; uwsgi_temp_path %[1]s.tmp; scgi_temp_path %[1]s.tmp;
  client_max_body_size 0; client_body_timeout 1h; grpc_read_timeout 1h; upstream members { %[3]s }
  server { listen %[2]s %[4]s; location / { %[5]s; } } }
`

const haproxyConfig = `defaults
  mode %s
  timeout connect 2s
  timeout client 1h
  timeout server 1h
listen members
  bind %s %[3]s
  balance roundrobin
  default-server %[3]s check inter 1s
  %[4]s
`

// open returns the endpoints under which a client of this kind reaches the members.
func (r *routes) open(kind clientKind, members []int) []string {
	var urls, servers []string
	for _, member := range members {
		urls = append(urls, clientURL(member))
		if kind.Route == "nginx" {
			servers = append(servers, fmt.Sprintf("server %s:2379;", address(member)))
		} else {
			servers = append(servers, fmt.Sprintf("server m%d %s:2379", member, address(member)))
		}
	}
	if kind.Route == "direct" {
		return urls
	}
	isHTTP := kind.Library == "http"
	identity, place := fmt.Sprint(kind.Route, isHTTP, members), 0
	for place < len(r.started) && r.started[place] != identity {
		place++
	}
	listen := fmt.Sprint("127.0.0.1:", 24000+place)
	if place == len(r.started) {
		r.started = append(r.started, identity)
		base := fmt.Sprintf("%s/%s-%d", flag.Arg(1), kind.Route, place)
		command := r.cluster.command(*size, proxyCommand(kind.Route, isHTTP, base, listen, urls, strings.Join(servers, "\n  "))...)
		command.Stderr = must(os.Create(base + ".log"))
		must(0, command.Start())
	}
	return []string{"http://" + listen}
}

// proxyCommand writes a configuration whose name begins with base.
func proxyCommand(route string, isHTTP bool, base, listen string, urls []string, servers string) []string {
	write := func(format string, values ...any) string {
		must(0, os.WriteFile(base+".conf", fmt.Appendf(nil, format, values...), 0o644))
		return base + ".conf"
	}
	switch {
	case route == "nginx" && isHTTP:
		return []string{"nginx", "-e", "stderr", "-c", write(nginxConfig, base, listen, servers, "", "proxy_pass http://members")}
	case route == "nginx":
		return []string{"nginx", "-e", "stderr", "-c", write(nginxConfig, base, listen, servers, "http2", "grpc_pass grpc://members")}
	case route == "haproxy-tcp":
		return []string{"haproxy", "-f", write(haproxyConfig, "tcp", listen, "", servers)}
	case route == "haproxy-http":
		return []string{"haproxy", "-f", write(haproxyConfig, "http", listen, map[bool]string{false: "proto h2"}[isHTTP], servers)}
	}
	return []string{*proxy, "grpc-proxy", "start", "--data-dir=" + base, "--listen-addr=" + listen, "--endpoints=" + strings.Join(urls, ",")}
}
