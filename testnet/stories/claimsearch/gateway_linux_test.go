//go:build slow

package claimsearch

import (
	"bufio"
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"os"
	"strings"
	"syscall"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	signer "github.com/aws/aws-sdk-go-v2/aws/signer/v4"
)

const (
	accessKey, accessSecret = "SHOPAPPLICATION", "the-secret-of-the-shops-application"

	bucketName = "uploads"
)

// withGateway runs a gateway until it takes writes and work has returned, and ends it with a signal. It is a
// process of its own, so that it can be killed.
func (w *world) withGateway(end syscall.Signal, work func(url string)) result {
	w.switchOn()
	ctx, cancel := context.WithTimeout(w.t.Context(), patience)
	defer cancel()
	w.environment(laptop)
	var said bytes.Buffer
	gateway := itself(ctx, "serve", "s3", "--json", "--listen", "127.0.0.1:0")
	gateway.Env, gateway.Stderr = append(os.Environ(), fmt.Sprint(envAhead, "=", time.Duration(w.ahead.Load()))), &said
	out, err := gateway.StdoutPipe()
	w.must(err, gateway.Start())
	var state struct {
		Endpoint string
		Writable bool
	}
	hasWorked := false
	for lines := bufio.NewScanner(out); lines.Scan(); {
		if json.Unmarshal(lines.Bytes(), &state) == nil && state.Writable && !hasWorked {
			work(state.Endpoint)
			hasWorked = true
			w.must(gateway.Process.Signal(end))
		}
	}
	_ = gateway.Wait() // the result has its exit code
	r := result{args: gateway.Args[1:], code: gateway.ProcessState.ExitCode(), said: said.String()}
	w.logf("%.1500s", r)
	return r
}

// put reports whether the write was acknowledged.
func (w *world) put(url, content string) bool {
	const unsigned = "UNSIGNED-PAYLOAD"
	r, err := http.NewRequestWithContext(w.t.Context(), http.MethodPut, url, strings.NewReader(content))
	w.must(err)
	r.Header.Set("X-Amz-Content-Sha256", unsigned)
	key := aws.Credentials{AccessKeyID: accessKey, SecretAccessKey: accessSecret}
	w.must(signer.NewSigner().SignHTTP(r.Context(), key, r, unsigned, "s3", "us-east-1", w.now()))
	answer, err := http.DefaultClient.Do(r)
	w.must(err)
	defer answer.Body.Close()
	w.logf("PUT %s: %s", url, answer.Status)
	return answer.StatusCode == http.StatusOK
}

// killGatewayAfterWrite leaves an acknowledged object that no commit has. It does nothing while the vault takes no writes.
func killGatewayAfterWrite(w *world) {
	w.switchOn()
	if st, _ := w.status(); !st.AcceptsBackups {
		return
	}
	if !strings.Contains(w.run("s3", "key", "list").out, accessKey) {
		w.must(os.WriteFile(w.path("secret"), []byte(accessSecret), 0o600))
		w.succeed(w.run("s3", "key", "add", "app", "--id", accessKey, "--secret-file", w.path("secret")))
	}
	w.withGateway(syscall.SIGKILL, func(url string) {
		it := w.newItem("photo")
		it.isObject = true
		if w.put(url+"/"+bucketName, ""); w.put(url+"/"+bucketName+"/"+it.name, it.content) {
			w.acknowledge(it)
		}
	})
	w.heard = nil
	w.run("offsite", "run")
}
