// The clients of the benchmarks in the folder above. Arguments: a member's TLS port and plain port on loopback, and the folder
// with the certificates. Each line of input is a command and a count, and is answered with the number of successes.
package main

import (
	"bytes"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"io"
	"log"
	random "math/rand"
	"net"
	"os"
	"sync"
	"sync/atomic"
	"time"
)

var (
	secureAddress, plainAddress = "127.0.0.1:" + os.Args[1], "127.0.0.1:" + os.Args[2]
	secure                      = readCertificates(os.Args[3])
	watching                    sync.Map
	visits                      atomic.Uint32
)

func main() {
	for command, count := "", 0; ; {
		if _, err := fmt.Scan(&command, &count); err != nil {
			return
		}
		switch command {
		case "hold":
			fmt.Println(repeat(count, 4, hold))
		case "reconnect":
			fmt.Println(repeat(count, count, reconnect))
		case "write":
			fmt.Println(repeat(count, 16, func(n int) error { return write(n, 256) }))
		case "write-large":
			fmt.Println(repeat(count, 16, func(n int) error { return write(n, 2000) }))
		case "visit":
			fmt.Println(repeat(count, 16, visit))
		default:
			log.Fatalf("unknown command %q", command)
		}
	}
}

func readCertificates(folder string) *tls.Config {
	pair, err := tls.LoadX509KeyPair(folder+"/member.crt", folder+"/member.key")
	if err != nil {
		log.Fatal(err)
	}
	authority, err := os.ReadFile(folder + "/authority.crt")
	if err != nil {
		log.Fatal(err)
	}
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM(authority)
	return &tls.Config{Certificates: []tls.Certificate{pair}, RootCAs: roots, ServerName: "127.0.0.1", NextProtos: []string{"h2"}}
}

func repeat(count, workers int, work func(n int) error) int64 {
	var next, successes atomic.Int64
	var all sync.WaitGroup
	var report sync.Once
	for range workers {
		all.Go(func() {
			for n := int(next.Add(1)); n <= count; n = int(next.Add(1)) {
				if err := work(n); err != nil {
					report.Do(func() { log.Printf("first failure, at %d: %v", n, err) })
				} else {
					successes.Add(1)
				}
			}
		})
	}
	all.Wait()
	return successes.Load()
}

func keyOf(n int) string { return fmt.Sprintf("/registry/type-%d", n) }

// hold opens a TLS connection with one watch, and keeps it.
func hold(n int) error {
	c, err := connect(nil, secureAddress, secure)
	if err != nil {
		return err
	}
	if err = c.watch(keyOf(n)); err != nil {
		c.Close()
		return err
	}
	watching.Store(n, c)
	return nil
}

// reconnect repeats hold with gRPC's backoff, for up to three minutes.
func reconnect(n int) error {
	for start, backoff := time.Now(), float64(time.Second); ; backoff *= 1.6 {
		if err := hold(n); err == nil || time.Since(start) > 3*time.Minute {
			return err
		}
		time.Sleep(time.Duration(backoff * (0.8 + 0.4*random.Float64())))
	}
}

// write puts a value on a held connection, to the key that it watches.
func write(n, size int) error {
	c, isHeld := watching.Load(n)
	if !isHeld {
		return fmt.Errorf("no connection")
	}
	value := make([]byte, size)
	rand.Read(value)
	return c.(*connection).put(keyOf(n), value)
}

// visit makes a short connection from a new address. Of 20, ten open four watches (one of them over TLS), five are
// HTTP probes, and five are TCP probes that send nothing. Every third one ends with a reset, unless it has TLS.
func visit(int) error {
	n := visits.Add(1)
	from := net.IPv4(127, byte(1+n>>16%250), byte(n>>8), byte(n))
	leave := func(socket net.Conn) {
		if plain, isPlain := socket.(*net.TCPConn); isPlain && n%3 == 0 {
			plain.SetLinger(0)
		}
		socket.Close()
	}
	address, config := plainAddress, (*tls.Config)(nil)
	if n%20 == 0 {
		address, config = secureAddress, secure
	}
	if n%2 == 0 {
		c, err := connect(from, address, config)
		if err != nil {
			return err
		}
		defer leave(c.Conn)
		for i := 0; i < 4 && err == nil; i++ {
			err = c.watch(keyOf(4*int(n) + i))
		}
		return err
	}
	socket, err := dial(from, address, nil)
	if err != nil {
		return err
	}
	defer leave(socket)
	if n%4 == 1 {
		return nil
	}
	io.WriteString(socket, "GET /readyz HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n")
	if response, err := io.ReadAll(socket); !bytes.HasPrefix(response, []byte("HTTP/1.1 200")) {
		return fmt.Errorf("probe: %q, %v", response, err)
	}
	return nil
}
