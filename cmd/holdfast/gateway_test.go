package main

import (
	"context"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"os"
	"regexp"
	"strings"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	v4 "github.com/aws/aws-sdk-go-v2/aws/signer/v4"
	"github.com/rogpeppe/go-internal/testscript"
)

// backgroundLimit is how long a script waits for a process in the background.
const backgroundLimit = 4 * time.Minute

// awaitText returns a file's text once it matches.
func awaitText(ts *testscript.TestScript, file, pattern string) string {
	wanted, end := regexp.MustCompile("(?m)"+pattern), time.Now().Add(backgroundLimit)
	tick := time.NewTicker(20 * time.Millisecond)
	defer tick.Stop()
	for ; ; <-tick.C {
		text, _ := os.ReadFile(ts.MkAbs(file)) // it may not exist yet
		if wanted.Match(text) {
			return string(text)
		}
		if time.Now().After(end) || strings.Contains(string(text), `"message_type":"exit_error"`) {
			ts.Fatalf("%s does not come to match %s:\n%s", file, pattern, text)
		}
	}
}

func awaitFile(ts *testscript.TestScript, neg bool, args []string) {
	if neg || len(args) != 2 {
		ts.Fatalf("usage: await FILE PATTERN")
	}
	awaitText(ts, args[0], args[1])
}

func awaitGateway(ts *testscript.TestScript, neg bool, args []string) {
	if neg || len(args) != 1 {
		ts.Fatalf("usage: gateway FILE")
	}
	for line := range strings.Lines(awaitText(ts, args[0], `"message_type":"gateway_state".*"ready":true`)) {
		var m struct {
			Type     string `json:"message_type"`
			Protocol string `json:"protocol"`
			Endpoint string `json:"endpoint"`
			Admin    string `json:"admin"`
			ID       string `json:"access_key_id"`
			Secret   string `json:"secret_access_key"`
		}
		_ = json.Unmarshal([]byte(line), &m) // the last line may be half written
		switch m.Type {
		case "gateway_serving":
			ts.Setenv(strings.ToUpper(m.Protocol)+"_URL", m.Endpoint)
			ts.Setenv("ADMIN_URL", m.Admin)
		case "s3_key_added", "s3_key_derived":
			ts.Setenv("AWS_ACCESS_KEY_ID", m.ID)
			ts.Setenv("AWS_SECRET_ACCESS_KEY", m.Secret)
		}
	}
}

// requestS3 repeats a request that gets 503, as clients do: a loaded machine may stall the nodes.
// With a STATUS such as 403-after-200, it also repeats one that gets the second.
func requestS3(ts *testscript.TestScript, neg bool, args []string) {
	if neg || len(args) < 3 {
		ts.Fatalf("usage: s3 STATUS METHOD PATH [BODY [HEADER=VALUE...]]")
	}
	want, meanwhile, _ := strings.Cut(args[0], "-after-")
	body, headers := "", []string(nil)
	if len(args) > 3 {
		body, headers = args[3], args[4:]
	}
	tick, end := time.NewTicker(200*time.Millisecond), time.Now().Add(backgroundLimit)
	defer tick.Stop()
	for ; ; <-tick.C {
		response, err := (&http.Transport{DisableKeepAlives: true}).RoundTrip(signed(ts, args[1], args[2], body, headers))
		ts.Check(err)
		answer, err := io.ReadAll(response.Body)
		ts.Check(err)
		ts.Check(response.Body.Close())
		if fmt.Sprint(response.StatusCode) == want {
			ts.Check(response.Header.Write(ts.Stderr()))
			fmt.Fprintf(ts.Stdout(), "%s\n", answer)
			return
		}
		mayPass := response.StatusCode == http.StatusServiceUnavailable || fmt.Sprint(response.StatusCode) == meanwhile
		if !mayPass || time.Now().After(end) {
			ts.Fatalf("%s: %s", response.Status, answer)
		}
	}
}

func signed(ts *testscript.TestScript, method, path, body string, headers []string) *http.Request {
	r, err := http.NewRequest(method, ts.Getenv("S3_URL")+path, strings.NewReader(body))
	ts.Check(err)
	sum := fmt.Sprintf("%x", sha256.Sum256([]byte(body)))
	r.Header.Set("X-Amz-Content-Sha256", sum)
	for _, h := range headers {
		name, value, _ := strings.Cut(h, "=")
		r.Header.Set(name, value)
	}
	if key := (aws.Credentials{AccessKeyID: ts.Getenv("AWS_ACCESS_KEY_ID"), SecretAccessKey: ts.Getenv("AWS_SECRET_ACCESS_KEY")}); key.AccessKeyID != "" {
		ts.Check(v4.NewSigner().SignHTTP(context.Background(), key, r, sum, "s3", "us-east-1", time.Now(), func(o *v4.SignerOptions) { o.DisableURIPathEscaping = true }))
	}
	return r
}

// noteMoment sets a variable to a second that has begun after the call, and has ended at its return.
func noteMoment(ts *testscript.TestScript, neg bool, args []string) {
	if neg || len(args) != 1 {
		ts.Fatalf("usage: moment VARIABLE")
	}
	second := time.Now().Truncate(time.Second).Add(time.Second)
	<-time.After(time.Until(second.Add(1500 * time.Millisecond)))
	ts.Setenv(args[0], second.Format(time.RFC3339))
}
