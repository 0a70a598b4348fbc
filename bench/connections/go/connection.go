package main

import (
	"bufio"
	"crypto/tls"
	"encoding/binary"
	"errors"
	"io"
	"net"
	"time"
)

// gRPC gives up a connection attempt after this time.
const connectTimeout = 20 * time.Second

const (
	frameData, frameHeaders, frameReset, frameSettings, framePing, frameWindow = 0, 1, 3, 4, 6, 8
	flagEnd, flagAck, flagEndHeaders                                           = 1, 1, 4
)

// A connection speaks just enough gRPC for one call at a time, at a small part of a real client's cost.
type connection struct {
	net.Conn
	reader *bufio.Reader
	stream uint32
}

func dial(from net.IP, address string, secure *tls.Config) (net.Conn, error) {
	dialer := net.Dialer{Deadline: time.Now().Add(connectTimeout), KeepAlive: -1}
	if from != nil {
		dialer.LocalAddr = &net.TCPAddr{IP: from}
	}
	socket, err := dialer.Dial("tcp", address)
	if err != nil {
		return nil, err
	}
	socket.SetDeadline(dialer.Deadline)
	if secure != nil {
		return tls.Client(socket, secure), nil
	}
	return socket, nil
}

// As in gRPC, a connection is established when the server's settings arrive.
func connect(from net.IP, address string, secure *tls.Config) (*connection, error) {
	socket, err := dial(from, address, secure)
	if err != nil {
		return nil, err
	}
	c := &connection{Conn: socket, reader: bufio.NewReaderSize(socket, 512)}
	hello := frame([]byte("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"), frameSettings, 0, 0, nil)
	if _, err = c.Write(frame(hello, frameWindow, 0, 0, []byte{0x70, 0, 0, 0})); err == nil {
		err = c.await(frameSettings)
	}
	if err != nil {
		c.Close()
		return nil, err
	}
	return c, nil
}

// call starts a call with one request, and waits for the first response.
func (c *connection) call(method string, flags byte, request []byte) error {
	c.stream = (c.stream + 1) | 1
	path := "/etcdserverpb." + method
	head := append([]byte{0x83, 0x86, 0x04, byte(len(path))}, path+"\x01\x01a\x0f\x10\x10application/grpc"...)
	message := append(binary.BigEndian.AppendUint32([]byte{0}, uint32(len(request))), request...)
	c.SetDeadline(time.Now().Add(time.Minute))
	if _, err := c.Write(frame(frame(nil, frameHeaders, flagEndHeaders, c.stream, head), frameData, flags, c.stream, message)); err != nil {
		return err
	}
	return c.await(frameData)
}

// watch asks for progress notifications too, as kube-apiserver does.
func (c *connection) watch(key string) error {
	return c.call("Watch/Watch", 0, field(1, append(field(1, []byte(key)), 0x20, 1)))
}

func (c *connection) put(key string, value []byte) error {
	return c.call("KV/Put", flagEnd, append(field(1, []byte(key)), field(2, value)...))
}

// await reads up to a frame of this type on the current stream.
func (c *connection) await(wanted byte) error {
	var head [9]byte
	for {
		if _, err := io.ReadFull(c.reader, head[:]); err != nil {
			return err
		}
		payload := make([]byte, binary.BigEndian.Uint32(head[:])>>8)
		if _, err := io.ReadFull(c.reader, payload); err != nil {
			return err
		}
		kind, flags, isCurrent := head[3], head[4], binary.BigEndian.Uint32(head[5:]) == c.stream
		if kind == frameSettings && flags == 0 {
			c.Write(frame(nil, kind, flagAck, 0, nil))
		} else if kind == framePing && flags == 0 {
			c.Write(frame(nil, kind, flagAck, 0, payload))
		}
		if isCurrent && kind == wanted {
			return nil
		}
		if isCurrent && (kind == frameReset || kind == frameHeaders && flags&flagEnd != 0) {
			return errors.New("the call was refused")
		}
	}
}

func frame(to []byte, kind, flags byte, stream uint32, payload []byte) []byte {
	to = append(binary.BigEndian.AppendUint32(to, uint32(len(payload))<<8|uint32(kind)), flags)
	return append(binary.BigEndian.AppendUint32(to, stream), payload...)
}

func field(number byte, content []byte) []byte {
	return append(binary.AppendUvarint([]byte{number<<3 | 2}, uint64(len(content))), content...)
}
