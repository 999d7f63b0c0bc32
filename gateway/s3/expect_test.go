package s3

import (
	"bufio"
	"fmt"
	"net"
	"net/http"
	"net/http/httptest"
	"testing"
)

func TestExpectGetsContinueOrAClosedConnection(t *testing.T) {
	server := httptest.NewUnstartedServer(nil)
	server.Config = NewServer(http.NotFoundHandler())
	server.Start()
	defer server.Close()
	for _, c := range []struct {
		headers string
		first   int
		closed  bool
	}{
		{"Expect: 100-continue\r\nContent-Length: 0", http.StatusContinue, false},
		{"Expect: 100-Continue", http.StatusContinue, false},
		{"Expect: 100-continue\r\nContent-Length: 5", http.StatusNotFound, true},
		{"Expect: 100-continue\r\nTransfer-Encoding: chunked", http.StatusNotFound, true},
		{"Content-Length: 0", http.StatusNotFound, false},
	} {
		conn, err := net.Dial("tcp", server.Listener.Addr().String())
		if err != nil {
			t.Fatal(err)
		}
		fmt.Fprintf(conn, "PUT /b/k HTTP/1.1\r\nHost: s3\r\n%s\r\n\r\n", c.headers)
		got, err := http.ReadResponse(bufio.NewReader(conn), nil)
		conn.Close()
		if err != nil || got.StatusCode != c.first || got.Close != c.closed {
			t.Errorf("%q: %+v, %v", c.headers, got, err)
		}
	}
}
