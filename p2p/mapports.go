package p2p

import (
	"context"
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"sync"
	"time"

	ma "github.com/multiformats/go-multiaddr"

	"holdfast/internal/bg"
	"holdfast/p2p/portmap"
)

// routed is what the router between this host and the internet does for it.
type routed struct {
	mu   sync.Mutex
	text string
	good bool
}

func (r *routed) say(good bool, text string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.good, r.text = good, text
}

// Router says what has come of asking the router to pass this host's ports on, and whether it
// does; "" if it is not asked, or has not answered yet.
func (h *Host) Router() (text string, good bool) {
	h.routed.mu.Lock()
	defer h.routed.mu.Unlock()
	return h.routed.text, h.routed.good
}

// How long a router passes a port on, and how often it is asked again. One that was restarted
// has forgotten it, and one that has reconnected has another address.
const (
	routerLease = time.Hour
	routerRenew = 2 * time.Minute
	routerRetry = time.Minute
	routerLimit = 15 * time.Second // for one question
)

// mapPorts has the router pass the ports on at which this host listens, until the host closes.
func (h *Host) mapPorts() {
	ports := h.routedPorts() // Close ends the listeners before they are unmapped
	var router portmap.Gateway
	said := false // that no port is forwarded; a host with a public address needs none
	for {
		wait := routerRenew
		ctx, cancel := context.WithTimeout(h.alive, routerLimit)
		err := h.askRouter(ctx, &router, ports)
		if err != nil && h.alive.Err() == nil {
			router, wait = nil, routerRetry // it may have another address now
			h.lead(nil)
			h.routed.say(false, err.Error())
			if !said && !slices.ContainsFunc(h.interfaces(), func(ip netip.Addr) bool { return ip.Is4() && scopeOf(ip) == public }) {
				h.Log.Info("the router forwards no port", "error", err)
			}
		}
		said = err != nil
		cancel()
		if !bg.Sleep(h.alive, wait) {
			break
		}
	}
	if router == nil {
		return
	}
	ctx, cancel := context.WithTimeout(context.Background(), h.timing.hello)
	defer cancel()
	for _, port := range ports {
		if err := router.Unmap(ctx, port); err != nil {
			h.Log.Debug("port forwarded by the router", "port", port, "error", err)
		}
	}
}

// askRouter finds the router if there is none yet, and asks it for all ports.
func (h *Host) askRouter(ctx context.Context, router *portmap.Gateway, ports []uint16) (err error) {
	if *router == nil {
		if *router, err = portmap.Find(ctx, h.Config.Router); err != nil {
			*router = nil
			return err
		}
	}
	var mapped []ma.Multiaddr
	var errs []error
	for _, port := range ports {
		at, err := (*router).Map(ctx, port, routerLease)
		if err != nil {
			errs = append(errs, fmt.Errorf("port %d: %w", port, err))
			continue
		}
		if a, err := multiaddrOf(at); err == nil {
			mapped = append(mapped, a)
		}
	}
	if len(mapped) == 0 {
		return errors.Join(errs...)
	}
	h.lead(mapped)
	h.routed.say(true, fmt.Sprintf("the router forwards %s, using %s", strings.Join(formatAddrs(mapped), ", "), *router))
	return nil
}

// lead tells others where the router passes ports on, if that is new.
func (h *Host) lead(mapped []ma.Multiaddr) {
	before := h.claims()
	h.own.lead(mapped)
	if !slices.Equal(before, h.claims()) {
		h.publisher.trigger()
	}
}

// routedPorts lists the ports of IPv4 at which this host listens. IPv6 has no translation.
func (h *Host) routedPorts() (ports []uint16) {
	for _, a := range h.host.Network().ListenAddresses() {
		if at, isIP := endpoint(a); isIP && at.Addr().Is4() && !slices.Contains(ports, at.Port()) {
			ports = append(ports, at.Port())
		}
	}
	return ports
}
