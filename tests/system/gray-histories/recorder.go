package main

import (
	"context"
	"crypto/rand"
	"fmt"
	"log"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"go.etcd.io/etcd/api/v3/mvccpb"
	etcd "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"
	"google.golang.org/grpc"
	"google.golang.org/grpc/status"
)

// redirects counts the attempts that a member has sent elsewhere.
var redirects atomic.Int64

func isRedirect(err error) bool {
	return status.Convert(err).Message() == "there is no connection available"
}

func connect(endpoints ...string) *etcd.Client {
	count := func(ctx context.Context, method string, request, response any, connection *grpc.ClientConn, invoke grpc.UnaryInvoker, options ...grpc.CallOption) error {
		err := invoke(ctx, method, request, response, connection, options...)
		if isRedirect(err) {
			redirects.Add(1)
		}
		return err
	}
	return must(etcd.New(etcd.Config{Endpoints: endpoints, Logger: zap.NewNop(), DialOptions: []grpc.DialOption{grpc.WithChainUnaryInterceptor(count)}}))
}

type keyState struct {
	Key            string `json:"key"`
	Value          string `json:"value"`
	CreateRevision int64  `json:"createRevision"`
	ModRevision    int64  `json:"modRevision"`
	Version        int64  `json:"version"`
}

// stateOf leaves out the value's padding.
func stateOf(kv *mvccpb.KeyValue) keyState {
	value, _, _ := strings.Cut(string(kv.Value), " ")
	return keyState{string(kv.Key), value, kv.CreateRevision, kv.ModRevision, kv.Version}
}

type request struct {
	Key      string     `json:"key"`
	Value    string     `json:"value,omitempty"`
	BeganAt  int64      `json:"beganAt"`
	EndedAt  int64      `json:"endedAt"`
	Outcome  string     `json:"outcome"`
	Revision int64      `json:"revision"`
	Keys     []keyState `json:"keys,omitempty"`
}

type recorder struct {
	sync.Mutex
	places   atomic.Int64
	requests []request
}

// send makes two unique puts for each linearizable get, without waiting for responses.
func (r *recorder) send(load context.Context, client *etcd.Client, pending *sync.WaitGroup) {
	for count := 0; load.Err() == nil; count++ {
		pending.Go(func() {
			ctx, cancel := context.WithTimeout(context.Background(), 10*time.Second)
			defer cancel()
			r.record(ctx, client, fmt.Sprint("k", count%8), count%3 > 0)
		})
		time.Sleep(50 * time.Millisecond)
	}
}

// record makes one request, and returns whether it has succeeded.
func (r *recorder) record(ctx context.Context, client *etcd.Client, key string, isPut bool) bool {
	made := request{Key: key, BeganAt: r.places.Add(1), Outcome: "done"}
	op := etcd.OpGet(key)
	if isPut {
		padding := make([]byte, made.BeganAt%5*500)
		rand.Read(padding)
		made.Value = fmt.Sprint("v", made.BeganAt)
		op = etcd.OpPut(key, made.Value+" "+string(padding))
	}
	response, err := client.Do(ctx, op)
	made.EndedAt = r.places.Add(1)
	switch {
	case isRedirect(err):
		made.Outcome = "refused"
	case err != nil:
		made.Outcome = "unknown"
	case isPut:
		made.Revision = response.Put().Header.Revision
	default:
		made.Revision = response.Get().Header.Revision
		for _, kv := range response.Get().Kvs {
			made.Keys = append(made.Keys, stateOf(kv))
		}
	}
	r.Lock()
	defer r.Unlock()
	r.requests = append(r.requests, made)
	return err == nil
}

func (r *recorder) failures() (count int) {
	r.Lock()
	defer r.Unlock()
	for _, made := range r.requests {
		if made.Outcome != "done" {
			count++
		}
	}
	return count
}

func readHistory(client *etcd.Client, last int64) (history []keyState) {
	ctx, cancel := context.WithTimeout(context.Background(), 2*time.Minute)
	defer cancel()
	for response := range client.Watch(ctx, "k", etcd.WithPrefix(), etcd.WithRev(1)) {
		must(0, response.Err())
		for _, event := range response.Events {
			if history = append(history, stateOf(event.Kv)); event.Kv.ModRevision >= last {
				return history
			}
		}
	}
	log.Fatalf("the history of %s ends before revision %d", client.Endpoints(), last)
	return nil
}
