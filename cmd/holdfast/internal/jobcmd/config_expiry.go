package jobcmd

import (
	"bytes"
	"context"
	"encoding/json"
	"io"
	"strings"
	"time"

	"holdfast/cmd/holdfast/internal/cli"
	"holdfast/vault/jobs"
)

// previewExpiry asks forget how many snapshots a job's keep rules let go, and when the oldest that they keep was made.
func previewExpiry(ctx context.Context, a *cli.App, j jobs.Job) (expiring int, oldest time.Time, _ error) {
	p, err := jobProfile(j)
	if err != nil {
		return 0, oldest, err
	}
	var listed bytes.Buffer
	args := j.Forget(p.Device.Public().String(), cli.Hostname(), "--dry-run")
	inner := a.Inner(strings.NewReader(""), args, false)
	inner.Out = &listed
	root := a.Tree(inner)
	inner.JSON, inner.Quiet = true, true
	root.SetArgs(args)
	if err := root.ExecuteContext(ctx); err != nil {
		return 0, oldest, err
	}
	return countExpiry(&listed)
}

// countExpiry reads the messages of forget. A snapshot whose deletion was refused is not requested again.
func countExpiry(listed io.Reader) (expiring int, oldest time.Time, _ error) {
	for messages := json.NewDecoder(listed); messages.More(); {
		var m struct {
			Type   string    `json:"message_type"`
			Action string    `json:"action"`
			Time   time.Time `json:"time"`
		}
		switch err := messages.Decode(&m); {
		case err != nil:
			return 0, oldest, err
		case m.Type != "forget":
		case m.Action == "forget" || m.Action == "asked":
			expiring++
		case m.Action == "keep" && !m.Time.IsZero() && (oldest.IsZero() || m.Time.Before(oldest)):
			oldest = m.Time
		}
	}
	return expiring, oldest, nil
}
