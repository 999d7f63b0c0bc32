package gateway

import (
	"bytes"
	"cmp"
	"context"
	"crypto/subtle"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"slices"
	"sync"

	"holdfast/bucket"
	"holdfast/bucket/table"
	"holdfast/internal/system/sockets"
)

// A task is a POST to taskPath+NAME with the token. The request's body is one frame with the arguments, and then
// the input. The response's is frames of output, an empty frame, and one with the ending.
const taskPath = "/task/"

// Failures of the control channel.
var (
	ErrOtherVersion = errors.New("the gateway that runs on this machine is another version of holdfast")
	ErrBrokenOff    = errors.New("the gateway on this machine has stopped answering")
)

// ending is how a task has ended.
type ending struct {
	Result json.RawMessage `json:"result,omitempty"`
	Error  string          `json:"error,omitempty"`
	Is     []string        `json:"is,omitempty"` // the texts of the sentinels that the error wraps
}

func (c Config) sentinels() []error {
	return append([]error{
		ErrOtherVersion, ErrNotWritable, table.ErrUnavailable, table.ErrLost, table.ErrReadOnly, table.ErrFull, table.ErrTooLarge,
		bucket.ErrNoBucket, bucket.ErrNoKey,
	}, c.Errors...)
}

func endingOf(result []byte, err error, sentinels []error) ending {
	e := ending{Result: result}
	if err != nil {
		e.Error = err.Error()
	}
	for _, s := range sentinels {
		if errors.Is(err, s) {
			e.Is = append(e.Is, s.Error())
		}
	}
	return e
}

func (e ending) err(sentinels []error) error {
	if e.Error == "" {
		return nil
	}
	return &relayed{e.Error, slices.DeleteFunc(sentinels, func(s error) bool { return !slices.Contains(e.Is, s.Error()) })}
}

// relayed is an error with the sentinels that it stands for.
type relayed struct {
	text   string
	causes []error
}

func (r *relayed) Error() string { return r.text }

func (r *relayed) Unwrap() []error { return r.causes }

func (g *Gateway) serveTask(w http.ResponseWriter, r *http.Request) {
	// Every user of this machine can reach the port, but only the profile's owner can read the token.
	if subtle.ConstantTimeCompare([]byte(r.Header.Get("Authorization")), []byte("Bearer "+g.admin.token)) != 1 {
		http.Error(w, "the token is wrong", http.StatusForbidden)
		return
	}
	control := http.NewResponseController(w)
	_ = control.EnableFullDuplex() // the server is ours, and has it
	w.Header().Set("Connection", "close")
	result, err := g.runTask(r.WithContext(table.WithCaching(r.Context(), table.Uncached)), frames{w, control.Flush})
	if r.Context().Err() != nil {
		panic(http.ErrAbortHandler)
	}
	end, _ := json.Marshal(endingOf(result, err, g.cfg.sentinels())) // the result is JSON already
	if writeFrame(w, nil) == nil && writeFrame(w, end) == nil && control.Flush() == nil {
		// Closing with unread input would reset the connection, and could take the ending with it.
		_, _ = io.Copy(io.Discard, r.Body)
	}
}

func (g *Gateway) runTask(r *http.Request, output io.Writer) ([]byte, error) {
	args, err := readFrame(r.Body)
	if err != nil {
		return nil, err
	}
	i := slices.IndexFunc(g.tasks, func(t anyTask) bool { return t.name() == r.PathValue("name") })
	if i < 0 {
		return nil, ErrOtherVersion
	}
	s := g.Store()
	if s == nil {
		return nil, fmt.Errorf("%w: %s", table.ErrUnavailable, g.Status().Why)
	}
	return g.tasks[i].answer(r.Context(), s, args, Streams{r.Body, output})
}

// call runs a task in the gateway. A read of the input that has begun may outlast it.
func (c *Client) call(ctx context.Context, name string, args []byte, streams Streams) (end ending, err error) {
	var head bytes.Buffer
	if err := writeFrame(&head, args); err != nil {
		return end, err
	}
	input := &watched{from: streams.Input}
	calling, cancel := context.WithCancel(ctx)
	defer cancel()
	r, err := http.NewRequestWithContext(calling, http.MethodPost, "http://"+c.running.Admin+taskPath+name, io.MultiReader(&head, input))
	if err != nil {
		return end, err
	}
	r.Header.Set("Authorization", "Bearer "+c.running.Token)
	broken := func(err error) error {
		return cmp.Or(ctx.Err(), input.failure(), fmt.Errorf("%w: %w", ErrBrokenOff, err))
	}
	response, err := (&http.Transport{DialContext: sockets.Dial, DisableKeepAlives: true, DisableCompression: true, WriteBufferSize: 64 << 10}).RoundTrip(r)
	if err != nil {
		return end, broken(err)
	}
	defer response.Body.Close()
	if response.StatusCode != http.StatusOK {
		return end, broken(errors.New(response.Status))
	}
	for last := false; ; {
		frame, err := readFrame(response.Body)
		switch {
		case err != nil:
			return end, broken(err)
		case last:
			if err := json.Unmarshal(frame, &end); err != nil {
				return end, fmt.Errorf("%w: %w", ErrOtherVersion, err)
			}
			return end, nil
		case len(frame) == 0:
			last = true
		default:
			if _, err := streams.Output.Write(frame); err != nil {
				return end, err
			}
		}
	}
}

// watched remembers why a command's input has failed, which net/http reports as a failure of the connection.
type watched struct {
	from io.Reader
	mu   sync.Mutex
	err  error
}

func (w *watched) Read(p []byte) (int, error) {
	n, err := w.from.Read(p)
	if err != nil && err != io.EOF {
		w.mu.Lock()
		defer w.mu.Unlock()
		w.err = err
	}
	return n, err
}

func (w *watched) failure() error {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.err
}
