package main

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"log"
	"maps"
	"net"
	"net/http"
	"os"
	"strings"
	"sync"
	"time"
)

type s3Fault int

const (
	s3Well s3Fault = iota
	s3Slow         // Each request takes 200 ms longer.
	s3RequestsLost
	s3ResponsesLost
	s3WriteResponsesLost // Only for records, so that a member gets as far as writing one.
	s3WritesHeld         // They arrive when the fault ends, even if the member has given up.
)

// An s3Link is the way from a member to an S3 server outside these namespaces.
type s3Link struct {
	sync.Mutex
	address string
	fault   s3Fault
	ended   chan struct{} // closed when the fault changes
	struck  int           // requests that have met the fault
}

// environment returns the variables with which a member uses this link, and the credentials of this process.
func (l *s3Link) environment(address string) []string {
	l.address = address
	variables := []string{"ETCD_BACKUP_S3_ENDPOINT=http://" + address}
	for _, variable := range os.Environ() {
		if strings.HasPrefix(variable, "AWS_") {
			variables = append(variables, variable)
		}
	}
	return variables
}

func (l *s3Link) set(fault s3Fault) {
	l.Lock()
	defer l.Unlock()
	if l.ended != nil {
		close(l.ended)
	}
	l.fault, l.ended, l.struck = fault, make(chan struct{}), 0
}

// hasStruck says whether a request has met the current fault.
func (l *s3Link) hasStruck() bool {
	l.Lock()
	defer l.Unlock()
	return l.struck > 0
}

func (l *s3Link) faultOf(request *http.Request) (s3Fault, chan struct{}) {
	l.Lock()
	defer l.Unlock()
	// Members also write to check the store. A round that waits for a claim or a release must not take that for one.
	isRecord := request.Method == http.MethodPut && strings.HasSuffix(request.URL.Path, ".json")
	if !isRecord && (l.fault == s3WriteResponsesLost || l.fault == s3WritesHeld) {
		return s3Well, nil
	}
	l.struck++
	return l.fault, l.ended
}

func (l *s3Link) listen(socket string) {
	server := &http.Transport{DisableCompression: true, DialContext: func(context.Context, string, string) (net.Conn, error) { return net.Dial("unix", socket) }}
	go http.Serve(must(net.Listen("tcp", l.address)), http.HandlerFunc(func(w http.ResponseWriter, request *http.Request) {
		body, err := io.ReadAll(request.Body)
		if err != nil {
			return
		}
		fault, ended := l.faultOf(request)
		// What is lost stays so. The member's own timeout has to end the request.
		lose := func() { <-request.Context().Done() }
		switch fault {
		case s3RequestsLost:
			lose()
			return
		case s3WritesHeld:
			<-ended
		case s3Slow:
			time.Sleep(200 * time.Millisecond)
		}
		onward := must(http.NewRequest(request.Method, "http://"+request.Host+request.RequestURI, bytes.NewReader(body)))
		onward.Header = request.Header
		response := must(server.RoundTrip(onward))
		defer response.Body.Close()
		if fault == s3ResponsesLost || fault == s3WriteResponsesLost {
			lose()
			return
		}
		maps.Copy(w.Header(), response.Header)
		w.WriteHeader(response.StatusCode)
		io.Copy(w, response.Body)
	}))
}

// witnessStatus has the fields of WitnessStatusResponse that are used here.
type witnessStatus struct {
	Header struct {
		MemberID string `json:"member_id"`
	}
	Redundant bool
	Record    struct {
		Number    int      `json:"number,string"`
		MemberIDs []string `json:"member_ids"`
	}
}

func callWitness(ctx context.Context, endpoint, method, body string) (status witnessStatus, err error) {
	request := must(http.NewRequestWithContext(ctx, http.MethodPost, endpoint+"/quorate/v1/witness/"+method, strings.NewReader(body)))
	request.Close = true
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		return status, err
	}
	defer response.Body.Close()
	text, _ := io.ReadAll(response.Body)
	if response.StatusCode != http.StatusOK {
		return status, fmt.Errorf("witness %s: %s", method, text)
	}
	return status, json.Unmarshal(text, &status)
}

// addWitness returns once either member could continue alone. Members that have just started may refuse it at first.
func addWitness(endpoint, url string) {
	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	defer cancel()
	var failure error
	for ; ctx.Err() == nil; time.Sleep(200 * time.Millisecond) {
		if status, _ := callWitness(ctx, endpoint, "status", "{}"); status.Redundant {
			return
		}
		if _, err := callWitness(ctx, endpoint, "add", fmt.Sprintf(`{"url":%q}`, url)); ctx.Err() == nil {
			failure = err
		}
	}
	log.Fatal("the witness was not added: ", failure)
}
