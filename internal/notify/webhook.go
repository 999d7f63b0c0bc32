package notify

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/url"
	"time"

	"golang.org/x/time/rate"

	"holdfast/internal/system/sockets"
	"holdfast/internal/visible"
)

// Limits of one delivery by HTTP.
const (
	burst       = 4 // messages that go out without a pause
	attempts    = 3
	longestWait = 20 * time.Second // that a server may ask for; a longer one fails the delivery for now
	answerLimit = 64 << 10
	redirects   = 10
)

func webhookRoute(text, secretFile string) Route {
	a, bad := parseAddress(text)
	label, pace := "webhook "+a.url.Host, rate.NewLimiter(rate.Every(a.service.pace), burst)
	if a.service.name != plainWebhook().name && bad == nil {
		label += " (" + a.service.name + ")"
	}
	return Route{"\n" + text, label, func(ctx context.Context, m Message) error {
		secret, err := readSecret(secretFile)
		if err := errors.Join(bad, err, pace.Wait(ctx)); err != nil {
			return err
		}
		q, err := a.service.request(m, target{a.url, secret, time.Now()})
		if err == nil && q.json != nil && (a.guessed || a.service.keepsOwn) {
			q.json, err = joinObjects(m.JSON, q.json)
		}
		if err != nil {
			return err
		}
		return a.call(ctx, http.MethodPost, q)
	}}
}

// joinObjects returns one JSON object with the fields of both.
func joinObjects(first []byte, second any) (json.RawMessage, error) {
	more, err := json.Marshal(second)
	if err != nil || len(first) <= len("{}") {
		return more, err
	}
	return bytes.Join([][]byte{first[:len(first)-1], more[1:]}, []byte(",")), nil
}

// call makes a request, and repeats it if the server asks for a short wait.
func (a address) call(ctx context.Context, method string, q request) error {
	for attempt := 1; ; attempt++ {
		got, err := exchange(ctx, method, q)
		if err != nil {
			return err
		}
		refused := a.refusal(ctx, got)
		wait, asked := got.retryAfter()
		if refused == nil || !asked || wait > longestWait || attempt == attempts {
			return refused
		}
		select {
		case <-ctx.Done():
			return refused
		case <-time.After(wait):
		}
	}
}

// exchange makes one request. Its errors do not name the URL.
func exchange(ctx context.Context, method string, q request) (answer, error) {
	body, kind := []byte(q.text), "text/plain; charset=utf-8"
	if q.json != nil {
		p, err := json.Marshal(q.json)
		if err != nil {
			return answer{}, err
		}
		body, kind = visible.JSON(p), "application/json"
	}
	r, err := http.NewRequestWithContext(ctx, method, q.url.String(), bytes.NewReader(body))
	if err != nil {
		return answer{}, errURL
	}
	r.Close = true // messages are rare, and a node should keep no idle connection
	maps.Copy(r.Header, q.header)
	r.Header.Set("User-Agent", "holdfast")
	if method == http.MethodPost {
		r.Header.Set("Content-Type", kind)
	}
	got, err := (&http.Client{Transport: sockets.WebTransport(), CheckRedirect: withMessage}).Do(r)
	if failed, ok := errors.AsType[*url.Error](err); ok {
		err = failed.Err
	}
	if err != nil {
		return answer{}, err
	}
	defer got.Body.Close()
	text, err := io.ReadAll(io.LimitReader(got.Body, answerLimit))
	if err != nil { // the missing part may be a refusal
		return answer{}, fmt.Errorf("read the answer: %w", err)
	}
	return newAnswer(got, text), nil
}

// withMessage follows a redirect only if the message goes along: after most of them a client asks without it.
func withMessage(q *http.Request, via []*http.Request) error {
	if q.Method != via[0].Method || len(via) >= redirects {
		return http.ErrUseLastResponse
	}
	q.Header.Del("Referer") // it would hold the secret URL
	return nil
}
