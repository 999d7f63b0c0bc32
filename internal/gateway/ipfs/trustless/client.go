package trustless

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"sync"
	"time"

	"github.com/ipfs/go-cid"
	"golang.org/x/sync/errgroup"

	"holdfast/internal/gateway/ipfs/dag"
)

const (
	maxRedirects = 3
	rawAtOnce    = 8
)

var errAbsent = errors.New("the gateway lacks the block")

// ParseGateway reads the address of a gateway, without /ipfs.
func ParseGateway(text string) (*url.URL, error) {
	u, err := url.Parse(text)
	if err != nil || u.Scheme != "http" && u.Scheme != "https" || u.Host == "" || u.RawQuery != "" {
		return nil, errors.New("a gateway's address must have the form https://HOST or http://HOST:PORT")
	}
	return u, nil
}

// Origin is a configured gateway as the ipfs.Origin of one pin.
type Origin struct {
	Gateway *url.URL
	Root    cid.Cid
	Limits  dag.Limits
	Stall   time.Duration // how long one block may take

	asked bool // for the CAR
}

// Fetch asks for the whole DAG as a CAR the first time, and for single blocks if that was not enough.
func (o *Origin) Fetch(ctx context.Context, want []cid.Cid, got func(cid.Cid, []byte) error) error {
	came := map[string]bool{}
	if !o.asked {
		o.asked = true
		for _, c := range want {
			came[string(c.Hash())] = false
		}
		// Whatever is wrong with the CAR, single blocks may still be had.
		_ = o.get(ctx, o.Root, "car", func(body io.Reader, stall *time.Timer) error {
			_, err := dag.ReadCAR(body, o.Limits, func(b dag.Block) error {
				stall.Stop()
				defer stall.Reset(o.Stall)
				if _, wanted := came[string(b.CID.Hash())]; wanted {
					came[string(b.CID.Hash())] = true
				}
				return got(b.CID, b.Data)
			})
			return err
		})
	}
	var mu sync.Mutex
	group, ctx := errgroup.WithContext(ctx)
	group.SetLimit(rawAtOnce)
	for _, c := range want {
		if came[string(c.Hash())] {
			continue
		}
		group.Go(func() error {
			data, err := o.block(ctx, c)
			if errors.Is(err, errAbsent) {
				return nil
			} else if err != nil {
				return err
			}
			mu.Lock()
			defer mu.Unlock()
			return got(c, data)
		})
	}
	if err := group.Wait(); err != nil {
		return fmt.Errorf("gateway %s: %w", o.Gateway.Host, err)
	}
	return nil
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
	resp, err := (&http.Client{CheckRedirect: sameHost}).Do(req)
	if err != nil {
		// The URL is left out: it may hold a credential, and the pin's owner reads this.
		return cmp.Or(context.Cause(ctx), errors.Unwrap(err), err)
	}
	defer resp.Body.Close()
	if resp.StatusCode == http.StatusNotFound {
		return errAbsent
	} else if resp.StatusCode != http.StatusOK {
		return fmt.Errorf("it answers with status %d", resp.StatusCode)
	}
	if err := read(resp.Body, stall); err != nil {
		return cmp.Or(context.Cause(ctx), err)
	}
	return nil
}

func sameHost(next *http.Request, via []*http.Request) error {
	if first := via[0].URL; next.URL.Scheme != first.Scheme || next.URL.Host != first.Host || len(via) > maxRedirects {
		return errors.New("it redirects to another host, or too often")
	}
	return nil
}
