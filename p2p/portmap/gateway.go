// Package portmap knows how to ask the router between a machine and the internet to pass a TCP
// port on to that machine: by UPnP, and by NAT-PMP. It does not know who listens there, nor
// whether others get through: routers lie, and may stand behind others. It stands on goupnp and
// go-nat-pmp.
package portmap

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"net/url"
	"strings"
	"time"

	"holdfast/internal/system/sockets"
)

// Auto has Find look for the router.
const Auto = "auto"

// ErrNone says that no router answers, or that the one that does passes no port on.
var ErrNone = errors.New("no router forwards a port")

// ErrAddress says that the address of a router cannot be read.
var ErrAddress = errors.New("not the address of a router")

// Gateway is a router that can pass ports on. It is for one goroutine.
type Gateway interface {
	// Map has the router pass a port of its own on to this port of this machine, for a time,
	// and returns where it does. That port is the same if it is free. The same call again
	// prolongs it.
	Map(ctx context.Context, port uint16, lease time.Duration) (netip.AddrPort, error)
	// Unmap ends what Map began.
	Unmap(ctx context.Context, port uint16) error
	// String names the way in which the router is asked, for people.
	String() string
}

// Check says whether the address of a router can be used: Auto, the URL of the description
// that a UPnP router gives of itself, or natpmp://IP.
func Check(where string) error {
	_, err := parse(where)
	return err
}

func parse(where string) (*url.URL, error) {
	u, err := url.Parse(where)
	switch {
	case where == Auto:
		return nil, nil
	case err != nil:
	case u.Scheme == "http" && u.Hostname() != "" && !strings.HasSuffix(u.Host, ":"): // a port that was forgotten is not 80
		return u, nil
	case u.Scheme == "natpmp" && net.ParseIP(u.Host) != nil:
		return u, nil
	}
	return nil, fmt.Errorf("%w: %q; write %q, http://192.168.1.1:5000/description.xml or natpmp://192.168.1.1", ErrAddress, where, Auto)
}

// Find returns the router at an address, or with Auto the one that answers on this machine's
// network. It takes some seconds.
func Find(ctx context.Context, where string) (Gateway, error) {
	at, err := parse(where)
	switch {
	case err != nil:
		return nil, err
	case !sockets.IsReal(ctx):
		return nil, ErrNone
	case at == nil:
		return search(ctx)
	case at.Scheme == "natpmp":
		return newPMP(ctx, net.ParseIP(at.Host))
	}
	return describedAt(ctx, at)
}

// search asks by both protocols at once, and keeps each that answers.
func search(ctx context.Context) (Gateway, error) {
	type found struct {
		gateway Gateway
		err     error
	}
	pmp := make(chan found, 1)
	go func() {
		g, err := searchPMP(ctx)
		pmp <- found{g, err}
	}()
	g, err := searchUPnP(ctx)
	other := <-pmp
	switch {
	case err == nil && other.err == nil:
		return &either{g, other.gateway}, nil
	case err == nil:
		return g, nil
	case other.err == nil:
		return other.gateway, nil
	}
	return nil, both(err, other.err)
}

// both joins two errors that wrap ErrNone, and says ErrNone once.
func both(first, second error) error {
	return fmt.Errorf("%w; %s", first, strings.TrimPrefix(second.Error(), ErrNone.Error()+": "))
}

// oneLine keeps what a router says readable.
func oneLine(err error) error {
	text := strings.ReplaceAll(err.Error(), ErrNone.Error()+": ", "")
	return fmt.Errorf("%w: %.200s", ErrNone, strings.Join(strings.Fields(text), " "))
}
