package main

import (
	"bytes"
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	mathrand "math/rand"
	"net/http"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	etcd "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/client/v3/concurrency"
	"go.uber.org/zap"
)

const (
	quietKey   = "/quiet"
	sessionTTL = 10
)

// A clientKind is the type ClientKind of ../draw-plan.ts.
type clientKind struct {
	Library, Route, Watch        string
	Endpoints                    []int
	TimeoutMs, EveryMs, Attempts int
	RequiresLeader, HoldsLock    bool
	WantsProgress                bool
}

type experience struct {
	Errors      map[string]int `json:"errors"`
	WatchLostBy string         `json:"watchLostBy,omitempty"`
	HasLostLock bool           `json:"hasLostLock,omitempty"`
	GotProgress bool           `json:"gotProgress,omitempty"`
}

type drawnClient struct {
	experience
	kind    clientKind
	key     string
	do      func(ctx context.Context, isPut bool) (revision int64, err error)
	watched chan string // why the watch was lost, or "" once it has received the last change
	session *concurrency.Session
	lock    *concurrency.Mutex
}

func connectGo(endpoints []string, hasAuth bool, attempts int) *etcd.Client {
	config := etcd.Config{Endpoints: endpoints, Logger: zap.NewNop(), DialTimeout: 20 * time.Second, MaxUnaryRetries: uint(attempts)}
	if hasAuth {
		config.Username, config.Password = "root", password
	}
	return must(etcd.New(config))
}

func randomValue() []byte {
	value := make([]byte, []int{10, 200, 2000}[mathrand.Intn(3)])
	rand.Read(value)
	return value
}

// openClient returns once the client has been served.
func openClient(index int, kind clientKind, endpoints []string, hasAuth bool) *drawnClient {
	c := &drawnClient{Errors: map[string]int{}, kind: kind, key: fmt.Sprint("/client/", index)}
	switch kind.Library {
	case "go":
		c.useGo(connectGo(endpoints, hasAuth, kind.Attempts))
	case "http":
		c.useHTTP(endpoints)
	case "node":
		node := startLibraryClients(*library, 1, append([]string{strconv.Itoa(kind.TimeoutMs)}, endpoints...))[0]
		c.do = func(_ context.Context, isPut bool) (int64, error) { return node.do(c.key, isPut) }
	}
	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	defer cancel()
	for _, err := c.do(ctx, false); err != nil; _, err = c.do(ctx, false) {
		if time.Sleep(100 * time.Millisecond); ctx.Err() != nil {
			must(0, fmt.Errorf("%+v is not served without a fault: %w", kind, err))
		}
	}
	return c
}

func (c *drawnClient) useGo(official *etcd.Client) {
	c.do = func(ctx context.Context, isPut bool) (int64, error) {
		if isPut {
			response, err := official.Put(ctx, c.key, string(randomValue()))
			if err != nil {
				return 0, err
			}
			return response.Header.Revision, nil
		}
		response, err := official.Get(ctx, c.key)
		if err != nil {
			return 0, err
		}
		return response.Header.Revision, nil
	}
	if c.kind.HoldsLock {
		c.session = must(concurrency.NewSession(official, concurrency.WithTTL(sessionTTL)))
		c.lock = concurrency.NewMutex(c.session, "lock"+c.key)
		must(0, c.lock.Lock(context.Background()))
	}
	if c.kind.Watch == "none" {
		return
	}
	ctx, key := context.Background(), map[string]string{"busy": "/", "quiet": quietKey}[c.kind.Watch]
	if c.kind.RequiresLeader {
		ctx = etcd.WithRequireLeader(ctx)
	}
	options := []etcd.OpOption{etcd.WithPrefix()}
	if c.kind.WantsProgress {
		options = append(options, etcd.WithProgressNotify())
	}
	responses := official.Watch(ctx, key, options...)
	c.watched = make(chan string, 1)
	go func() { c.watched <- c.awaitLastChange(responses) }()
}

func (c *drawnClient) awaitLastChange(responses etcd.WatchChan) (lostBy string) {
	for response := range responses {
		if err := response.Err(); err != nil {
			return err.Error()
		}
		if response.IsProgressNotify() {
			history.Lock()
			c.GotProgress = true
			history.Unlock()
		}
		for _, event := range response.Events {
			if string(event.Kv.Key) == quietKey {
				return ""
			}
		}
	}
	return "its channel was closed"
}

// useHTTP takes the endpoints in turn, and never tries again.
func (c *drawnClient) useHTTP(endpoints []string) {
	web := &http.Client{Transport: &http.Transport{MaxIdleConnsPerHost: 16}}
	var turn atomic.Int64
	c.do = func(ctx context.Context, isPut bool) (int64, error) {
		path, fields := "/v3/kv/range", map[string][]byte{"key": []byte(c.key)}
		if isPut {
			path, fields["value"] = "/v3/kv/put", randomValue()
		}
		url := endpoints[int(turn.Add(1))%len(endpoints)] + path
		response, err := web.Do(must(http.NewRequestWithContext(ctx, "POST", url, bytes.NewReader(must(json.Marshal(fields))))))
		if err != nil {
			return 0, errors.Unwrap(err)
		}
		defer response.Body.Close()
		var body struct {
			Header  struct{ Revision json.Number }
			Message string
		}
		if err := json.NewDecoder(response.Body).Decode(&body); err != nil || response.StatusCode != http.StatusOK {
			return 0, fmt.Errorf("%s %s", response.Status, body.Message)
		}
		return body.Header.Revision.Int64()
	}
}

// send is open-loop. Its pauses and its choice of requests are the same in every run.
func (c *drawnClient) send(load, requests context.Context, pending *sync.WaitGroup) {
	random := mathrand.New(mathrand.NewSource(int64(c.key[len(c.key)-1])))
	for due := time.Now(); ; {
		due = due.Add(time.Duration((0.5 + random.Float64()) * float64(milliseconds(c.kind.EveryMs))))
		select {
		case <-load.Done():
			return
		case <-time.After(time.Until(due)):
			isPut := random.Intn(2) == 0
			pending.Go(func() { c.call(requests, isPut) })
		}
	}
}

func (c *drawnClient) call(ctx context.Context, isPut bool) {
	if c.kind.TimeoutMs > 0 {
		limited, cancel := context.WithTimeout(ctx, milliseconds(c.kind.TimeoutMs))
		defer cancel()
		ctx = limited
	}
	ended := make(chan error, 1)
	go func() { ended <- checked(isPut, func() (int64, error) { return c.do(ctx, isPut) }) }()
	var err error
	select {
	case err = <-ended:
	case <-ctx.Done():
		err = ctx.Err()
	}
	history.Lock()
	defer history.Unlock()
	if err != nil {
		c.Errors[err.Error()]++
	}
}
