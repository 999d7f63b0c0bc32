package main

import (
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"testing"
	"time"

	"github.com/rogpeppe/go-internal/testscript"

	"holdfast/offsite/remote/remotetest"
)

// startProvider returns the command that serves a bucket with locks until the test ends.
func startProvider(t *testing.T) func(*testscript.TestScript, bool, []string) {
	return func(ts *testscript.TestScript, _ bool, _ []string) {
		server := remotetest.NewServer(t, remotetest.NewMemory(time.Now), httptest.NewServer)
		ts.Setenv("BUCKET", "s3:"+server.HTTP().URL+"/"+remotetest.Bucket)
	}
}

func startWebhook(ts *testscript.TestScript, neg bool, args []string) {
	if neg || len(args) != 1 {
		ts.Fatalf("usage: webhook FILE")
	}
	file, err := os.OpenFile(ts.MkAbs(args[0]), os.O_WRONLY|os.O_CREATE|os.O_APPEND, 0o600)
	ts.Check(err)
	server := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body) // the script misses what is cut
		_, _ = file.Write(append(body, '\n'))
	}))
	ts.Defer(func() {
		server.Close()
		_ = file.Close()
	})
	ts.Setenv("WEBHOOK", server.URL+"/secret")
}
