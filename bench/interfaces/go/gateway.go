// The loads of the JSON gateway, over HTTP/1.1 and WebSocket.
package main

import (
	"bufio"
	"bytes"
	"encoding/json"
	"io"
	"net/http"
	"strings"
	"sync"

	clientv3 "go.etcd.io/etcd/client/v3"
	"golang.org/x/net/websocket"
)

type fields = map[string]any

var httpClient = sync.OnceValue(func() *http.Client {
	return &http.Client{Transport: &http.Transport{
		TLSClientConfig: tlsConfig(), DisableKeepAlives: *reconnects, MaxIdleConnsPerHost: *clients,
	}}
})

var historyRequest = fields{
	"create_request": fields{"key": []byte(dataPrefix), "range_end": []byte(dataEnd), "start_revision": 1},
}

func open(path string, request fields) io.ReadCloser {
	body := bytes.NewReader(result(json.Marshal(request)))
	response := result(httpClient().Post(*endpoint+"/v3/"+path, "application/json", body))
	require(response.StatusCode == http.StatusOK, response.Status)
	return response.Body
}

func call(path string, request fields, response *bytes.Buffer) {
	body := open(path, request)
	defer body.Close()
	response.Reset()
	result(response.ReadFrom(body))
}

func recordsIn(text []byte) int { return bytes.Count(text, []byte(`"mod_revision"`)) }

func jsonGet() float64 {
	responses := make([]bytes.Buffer, *clients)
	return repeat(*clients, func(caller int) {
		key, end := randomRange()
		call("kv/range", fields{"key": []byte(key), "range_end": []byte(end)}, &responses[caller])
		require(recordsIn(responses[caller].Bytes()) == *span, "a range lacks keys")
	})
}

func jsonPut() float64 {
	responses, next := make([]bytes.Buffer, *clients), randomWrites()
	return repeat(*clients, func(caller int) {
		key, value := next()
		call("kv/put", fields{"key": []byte(key), "value": []byte(value)}, &responses[caller])
	})
}

func jsonWatchHistory() float64 {
	return float64(*keys) / timed(func() {
		lines := bufio.NewReaderSize(open("watch", historyRequest), 1<<16)
		for events := 0; events < *keys; {
			events += recordsIn(result(lines.ReadBytes('\n')))
		}
	})
}

func openWebSocket(path string) *websocket.Conn {
	socket := result(websocket.Dial("ws"+strings.TrimPrefix(*endpoint, "http")+"/v3/"+path, "", *endpoint))
	socket.MaxPayloadBytes = 1 << 30
	return socket
}

func receive(socket *websocket.Conn) (message []byte) {
	succeed(websocket.Message.Receive(socket, &message))
	return message
}

func webSocketWatchHistory() float64 {
	return float64(*keys) / timed(func() {
		socket := openWebSocket("watch")
		succeed(websocket.JSON.Send(socket, historyRequest))
		for events := 0; events < *keys; {
			events += recordsIn(receive(socket))
		}
	})
}

func webSocketKeepAlive() float64 {
	lease := clientv3.LeaseID(*givenLease)
	if lease == clientv3.NoLease {
		client := dial()
		lease = result(client.Grant(ctx, 600)).ID
		defer client.Revoke(ctx, lease)
	}
	sockets := make([]*websocket.Conn, *clients)
	for index := range sockets {
		sockets[index] = openWebSocket("lease/keepalive")
	}
	return repeat(*clients, func(caller int) {
		succeed(websocket.JSON.Send(sockets[caller], fields{"ID": lease}))
		require(bytes.Contains(receive(sockets[caller]), []byte(`"TTL"`)), "a lease was not renewed")
	})
}
