// The load of a Kubernetes cluster, through the official Go client.
//
//	program [-random] [-cacert FILE] [-cert FILE -key FILE] [-user NAME:PASSWORD] ENDPOINT...
//
// For each line "NODES SECONDS" of its input, it runs the load of that many nodes and prints one line of JSON. It exits when its input ends.
package main

import (
	"context"
	"encoding/json"
	"flag"
	"fmt"
	"log"
	"os"
	"strings"
	"time"

	"go.etcd.io/etcd/client/pkg/v3/transport"
	etcd "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"
)

var ctx = context.Background()

func must[T any](value T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return value
}

func main() {
	var files transport.TLSInfo
	flag.StringVar(&files.TrustedCAFile, "cacert", "", "")
	flag.StringVar(&files.CertFile, "cert", "", "")
	flag.StringVar(&files.KeyFile, "key", "", "")
	user, isRandom := flag.String("user", "", ""), flag.Bool("random", false, "")
	flag.Parse()
	c := newCluster(func(member int) *etcd.Client {
		endpoint := flag.Arg(member % flag.NArg())
		config := etcd.Config{Endpoints: []string{endpoint}, DialTimeout: 30 * time.Second, Logger: zap.NewNop()}
		config.Username, config.Password, _ = strings.Cut(*user, ":")
		if strings.HasPrefix(endpoint, "https:") {
			config.TLS = must(files.ClientConfig())
		}
		return must(etcd.New(config))
	}, *isRandom)
	for {
		var nodes int
		var seconds float64
		if _, err := fmt.Scanln(&nodes, &seconds); err != nil {
			return
		}
		if nodes != c.nodes {
			c.resize(nodes)
		}
		c.run(time.Duration(seconds * float64(time.Second)))
		must(0, json.NewEncoder(os.Stdout).Encode(c.take()))
	}
}
