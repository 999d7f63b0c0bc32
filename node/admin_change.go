package node

import (
	"bytes"
	"context"
	"crypto/subtle"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strings"
	"time"

	"holdfast/internal/system/sockets"
	"holdfast/node/nodeconfig"
	"holdfast/store/disk"
)

// This file holds the rule of who may change a node by its admin listener.
//
// SPEC: Requests that change the node need the key in run/admin, because every local user and browser can reach
// loopback.
// The key is new with every start, and no answer tells it.

// changeTimeout is for changes that open and close volumes.
const changeTimeout = 30 * time.Second

// changeHeader carries the key of run/admin.
const changeHeader = "Holdfast-Change"

// withKey refuses a change by who does not show the key.
func withKey(key string, next http.HandlerFunc) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		if subtle.ConstantTimeCompare([]byte(r.Header.Get(changeHeader)), []byte(key)) != 1 {
			http.Error(w, "read access to the node's folder is required", http.StatusForbidden)
			return
		}
		next(w, r)
	}
}

// refusalHeader names the sentinel that a refusal wraps.
const refusalHeader = "Holdfast-Refusal"

// passed is an error that keeps its meaning on its way through the admin listener.
type passed struct {
	name string
	err  error
}

// passedErrors lists them: the first that an error wraps is what it is.
func passedErrors() []passed {
	return append([]passed{
		{"no-volume", nodeconfig.ErrNoVolume}, {"volume-taken", nodeconfig.ErrVolumeTaken}, {"main-volume", nodeconfig.ErrMainVolume}, {"volume-holds", nodeconfig.ErrVolumeHolds},
		{"volume-away", nodeconfig.ErrVolumeAway}, {"volume-there", nodeconfig.ErrVolumeThere}, {"nowhere-to-move", nodeconfig.ErrNowhereToMove},
		{"volume-exists", disk.ErrVolumeExists}, {"not-empty", nodeconfig.ErrNotEmpty}, {"config", nodeconfig.ErrConfig},
	}, slices.Concat(networkErrors(), evictErrors(), admissionErrors())...)
}

// refuse answers with an error.
func refuse(w http.ResponseWriter, err error) {
	for _, p := range passedErrors() {
		if errors.Is(err, p.err) {
			w.Header().Set(refusalHeader, p.name)
			break
		}
	}
	http.Error(w, err.Error(), http.StatusConflict)
}

// readRefusal is the error that an answer of refuse tells.
func readRefusal(name, text string) error {
	text = strings.TrimSpace(text)
	for _, p := range passedErrors() {
		if p.name == name {
			return passedOn{p.err, text}
		}
	}
	return errors.New(text)
}

// passedOn is what a node that runs has refused, in its words.
type passedOn struct {
	sentinel error
	text     string
}

func (r passedOn) Error() string { return r.text }
func (r passedOn) Unwrap() error { return r.sentinel }

// errNoRoute says that a node does not offer a change, as one of an older program.
var errNoRoute = fmt.Errorf("%w: it does not know this request", ErrNotReady)

// adminPost sends a change to the node that runs in dir. What it refuses comes back as
// the sentinel that it is.
func adminPost(ctx context.Context, dir, path string, body any) ([]byte, error) {
	at, err := readPlace(dir)
	if err != nil {
		return nil, err
	}
	p, err := json.Marshal(body)
	if err != nil {
		return nil, err
	}
	req, err := http.NewRequestWithContext(ctx, http.MethodPost, "http://"+at.Addr+path, bytes.NewReader(p))
	if err != nil {
		return nil, fmt.Errorf("ask node: %w", err)
	}
	req.Header.Set(changeHeader, at.Change)
	client := http.Client{Transport: &http.Transport{DialContext: sockets.Dial, DisableKeepAlives: true}, Timeout: changeTimeout}
	resp, err := client.Do(req)
	if err != nil {
		return nil, noAnswer(ctx, dir, err)
	}
	defer resp.Body.Close()
	if resp.Header.Get(instanceHeader) != at.Instance {
		return nil, fmt.Errorf("%w: %s", ErrNotRunning, dir)
	}
	p, err = io.ReadAll(io.LimitReader(resp.Body, statusLimit))
	if err != nil {
		return nil, fmt.Errorf("%w: %s: %w", ErrSilent, dir, err)
	}
	switch resp.StatusCode {
	case http.StatusOK:
		return p, nil
	case http.StatusConflict:
		return nil, readRefusal(resp.Header.Get(refusalHeader), string(p))
	case http.StatusNotFound:
		return nil, errNoRoute
	}
	return nil, fmt.Errorf("%w: %s", ErrNotReady, strings.TrimSpace(string(p)))
}
