package trustless

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"sync"
	"time"

	"github.com/ipfs/go-cid"
	"golang.org/x/sync/errgroup"

	"holdfast/gateway/ipfs"
	"holdfast/gateway/ipfs/dag"
	"holdfast/internal/system/sockets"
)

const (
	maxRedirects = 3
	rawAtOnce    = 8
)

// web keeps the connections to gateways between requests.
var web = sockets.WebTransport()

var errAbsent = errors.New("the gateway lacks the block")

// ParseGateway reads the address of a gateway, without /ipfs.
func ParseGateway(text string) (*url.URL, error) {
	u, err := url.Parse(text)
	if err != nil || u.Scheme != "http" && u.Scheme != "https" || u.Host == "" || u.RawQuery != "" {
		return nil, errors.New("a gateway's address must have the form https://HOST or http://HOST:PORT")
	}
	return u, nil
}

// Origin is a configured gateway as the ipfs.Origin of one attempt.
type Origin struct {
	Gateway *url.URL
	Root    cid.Cid
	Limits  dag.Limits
	Stall   time.Duration // how long one block may take

	asked  bool  // for the CAR
	broken error // a failure of the CAR that may pass
}

// Fetch asks for the whole DAG as a CAR the first time, and for single blocks if that was not enough.
func (o *Origin) Fetch(ctx context.Context, want []cid.Cid, got func(cid.Cid, []byte) error) error {
	if err := o.fetch(ctx, want, got); err != nil {
		return fmt.Errorf("gateway %s: %w", o.Gateway.Host, err)
	}
	return nil
}

func (o *Origin) fetch(ctx context.Context, want []cid.Cid, got func(cid.Cid, []byte) error) (err error) {
	if !o.asked {
		o.asked = true
		want, err = o.car(ctx, want, got)
		if fault, ok := errors.AsType[*ipfs.Fault](err); ok && fault.Wait > 0 {
			return err
		}
		// Whatever else is wrong with the CAR, single blocks may still be had.
		if ipfs.Passing(err) && !errors.Is(err, errAbsent) {
			o.broken = err
		}
	}
	complete, err := o.blocks(ctx, want, got)
	if !complete && !ipfs.Passing(err) && o.broken != nil { // it may serve nothing but CARs
		return o.broken
	}
	return err
}

// car returns the wanted blocks that have not come.
func (o *Origin) car(ctx context.Context, want []cid.Cid, got func(cid.Cid, []byte) error) ([]cid.Cid, error) {
	open := map[string]bool{}
	for _, c := range want {
		open[string(c.Hash())] = true
	}
	err := o.get(ctx, o.Root, "car", func(body io.Reader, stall *time.Timer) error {
		_, err := dag.ReadCAR(body, o.Limits, func(b dag.Block) error {
			stall.Stop()
			defer stall.Reset(o.Stall)
			delete(open, string(b.CID.Hash()))
			return got(b.CID, b.Data)
		})
		return err
	})
	return slices.DeleteFunc(slices.Clone(want), func(c cid.Cid) bool { return !open[string(c.Hash())] }), err
}

// blocks reports whether all have come.
func (o *Origin) blocks(ctx context.Context, want []cid.Cid, got func(cid.Cid, []byte) error) (complete bool, err error) {
	var mu sync.Mutex
	came := 0
	group, ctx := errgroup.WithContext(ctx)
	group.SetLimit(rawAtOnce)
	for _, c := range want {
		group.Go(func() error {
			data, err := o.block(ctx, c)
			if errors.Is(err, errAbsent) {
				return nil
			} else if err != nil {
				return err
			}
			mu.Lock()
			defer mu.Unlock()
			came++
			return got(c, data)
		})
	}
	err = group.Wait()
	return err == nil && came == len(want), err
}

func (o *Origin) block(ctx context.Context, c cid.Cid) (data []byte, err error) {
	err = o.get(ctx, c, "raw", func(body io.Reader, _ *time.Timer) error {
		data, err = io.ReadAll(io.LimitReader(body, dag.MaxBlock+1))
		return err
	})
	return data, err
}

// get ends the request when the timer fires.
func (o *Origin) get(ctx context.Context, c cid.Cid, format string, read func(io.Reader, *time.Timer) error) error {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	stall := time.AfterFunc(o.Stall, func() { cancel(fmt.Errorf("it has sent no block for %s", o.Stall)) })
	defer stall.Stop()
	u := o.Gateway.JoinPath("ipfs", c.String())
	u.RawQuery = "format=" + format
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, u.String(), nil)
	if err != nil {
		return err
	}
	req.Header.Set("Accept", "application/vnd.ipld."+format)
	resp, err := (&http.Client{Transport: web, CheckRedirect: sameHost}).Do(req)
	if err != nil {
		// The URL is left out: it may hold a credential, and the pin's owner reads this.
		return cmp.Or(context.Cause(ctx), errors.Unwrap(err), err)
	}
	defer resp.Body.Close()
	if resp.StatusCode != http.StatusOK {
		return refusal(resp)
	}
	if err := read(resp.Body, stall); err != nil {
		return cmp.Or(context.Cause(ctx), err)
	}
	return nil
}

// refusal returns what an answer other than 200 means.
func refusal(resp *http.Response) error {
	fault := &ipfs.Fault{Err: fmt.Errorf("it answers with status %d", resp.StatusCode), Wait: retryAfter(resp.Header)}
	switch code := resp.StatusCode; {
	case code == http.StatusTooManyRequests:
		fault.Wait = max(fault.Wait, time.Second)
	case fault.Wait > 0, code == http.StatusRequestTimeout: // with a time, even 404 means "not yet"
	case code == http.StatusNotFound:
		return errAbsent
	case code < http.StatusInternalServerError, code == http.StatusNotImplemented:
		fault.Lasting = true
	}
	return fault
}

// retryAfter returns how long an answer asks to wait, or 0. A date counts from the answer's own, since clocks differ.
func retryAfter(h http.Header) time.Duration {
	text := h.Get("Retry-After")
	if seconds, err := strconv.ParseUint(text, 10, 64); err == nil || errors.Is(err, strconv.ErrRange) {
		return time.Duration(min(seconds, uint64(ipfs.MaxPinTime/time.Second))) * time.Second
	}
	until, err := http.ParseTime(text)
	if err != nil {
		return 0
	}
	now, err := http.ParseTime(h.Get("Date"))
	if err != nil {
		now = time.Now()
	}
	return min(max(until.Sub(now), 0), ipfs.MaxPinTime)
}

func sameHost(next *http.Request, via []*http.Request) error {
	if first := via[0].URL; next.URL.Scheme != first.Scheme || next.URL.Host != first.Host || len(via) > maxRedirects {
		return &ipfs.Fault{Err: errors.New("it redirects to another host, or too often"), Lasting: true}
	}
	return nil
}
