package portmap

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"net"
	"net/netip"
	"net/url"
	"sync"
	"time"

	"github.com/huin/goupnp"
	"github.com/huin/goupnp/dcps/internetgateway2"
)

// connection is the service of a router that passes ports on, in any of its versions.
type connection interface {
	GetExternalIPAddressCtx(ctx context.Context) (string, error)
	AddPortMappingCtx(ctx context.Context, remote string, external uint16, protocol string, internal uint16, client string, enabled bool, description string, lease uint32) error
	DeletePortMappingCtx(ctx context.Context, remote string, external uint16, protocol string) error
}

// upnp is a router that speaks UPnP.
type upnp struct {
	service connection
	self    string // this machine's address, as the router sees it

	mu    sync.Mutex
	ports map[uint16]uint16 // of this machine -> the router's
}

const tcp, described = "TCP", "holdfast"

// searchUPnP asks all devices of the network for a router.
func searchUPnP(ctx context.Context) (Gateway, error) {
	errs := []error{errors.New("no answer by UPnP")}
	for _, kind := range []string{internetgateway2.URN_WANConnectionDevice_2, internetgateway2.URN_WANConnectionDevice_1} {
		devices, err := goupnp.DiscoverDevicesCtx(ctx, kind)
		errs = append(errs, err)
		for _, d := range devices {
			if d.Err != nil {
				errs = append(errs, d.Err)
				continue
			}
			g, err := of(ctx, d.Root, d.Location)
			if err == nil {
				return g, nil
			}
			errs = append(errs, err)
		}
	}
	return nil, oneLine(errors.Join(errs...))
}

// describedAt reads the description that a router gives of itself.
func describedAt(ctx context.Context, at *url.URL) (Gateway, error) {
	root, err := goupnp.DeviceByURLCtx(ctx, at)
	if err != nil {
		return nil, oneLine(err)
	}
	return of(ctx, root, at)
}

// of returns the first service of a device that has an address outside.
func of(ctx context.Context, root *goupnp.RootDevice, at *url.URL) (Gateway, error) {
	self, err := facing(at)
	if err != nil {
		return nil, err
	}
	var services []connection
	root.Device.VisitServices(func(s *goupnp.Service) {
		client := goupnp.ServiceClient{SOAPClient: s.NewSOAPClient(), RootDevice: root, Location: at, Service: s}
		switch s.ServiceType {
		case internetgateway2.URN_WANIPConnection_2:
			services = append(services, &internetgateway2.WANIPConnection2{ServiceClient: client})
		case internetgateway2.URN_WANIPConnection_1:
			services = append(services, &internetgateway2.WANIPConnection1{ServiceClient: client})
		case internetgateway2.URN_WANPPPConnection_1:
			services = append(services, &internetgateway2.WANPPPConnection1{ServiceClient: client})
		}
	})
	failed := errors.New("the device at " + at.Host + " is not a router")
	for _, s := range services {
		g := &upnp{service: s, self: self, ports: map[uint16]uint16{}}
		if _, err := g.outside(ctx); err != nil {
			failed = err
			continue
		}
		return g, nil
	}
	return nil, oneLine(failed)
}

// facing returns the address of this machine on the way to a router. Nothing is sent.
func facing(at *url.URL) (string, error) {
	c, err := net.Dial("udp", net.JoinHostPort(at.Hostname(), "9"))
	if err != nil {
		return "", oneLine(err)
	}
	defer c.Close()
	host, _, err := net.SplitHostPort(c.LocalAddr().String())
	return host, err
}

func (u *upnp) outside(ctx context.Context) (netip.Addr, error) {
	text, err := u.service.GetExternalIPAddressCtx(ctx)
	if err != nil {
		return netip.Addr{}, oneLine(err)
	}
	ip, err := netip.ParseAddr(text)
	if err != nil || ip.IsUnspecified() {
		return netip.Addr{}, fmt.Errorf("%w: the router has no external address", ErrNone)
	}
	return ip.Unmap(), nil
}

// portTries is how many ports of the router are tried where the wanted one is taken.
const portTries = 4

// Map implements Gateway.
func (u *upnp) Map(ctx context.Context, port uint16, lease time.Duration) (netip.AddrPort, error) {
	ip, err := u.outside(ctx)
	if err != nil {
		return netip.AddrPort{}, err
	}
	u.mu.Lock()
	defer u.mu.Unlock()
	external, known := u.ports[port]
	if !known {
		external = port
	}
	for range portTries {
		if err = u.pass(ctx, external, port, lease); err == nil {
			u.ports[port] = external
			return netip.AddrPortFrom(ip, external), nil
		}
		external = uint16(1<<14 + rand.IntN(1<<15))
	}
	return netip.AddrPort{}, oneLine(err)
}

// pass asks for one port; for ever, of a router that knows no end.
func (u *upnp) pass(ctx context.Context, external, port uint16, lease time.Duration) error {
	ask := func(seconds uint32) error {
		return u.service.AddPortMappingCtx(ctx, "", external, tcp, port, u.self, true, described, seconds)
	}
	if err := ask(uint32(lease / time.Second)); err == nil {
		return nil
	}
	return ask(0)
}

// Unmap implements Gateway.
func (u *upnp) Unmap(ctx context.Context, port uint16) error {
	u.mu.Lock()
	defer u.mu.Unlock()
	external, known := u.ports[port]
	if !known {
		return nil
	}
	delete(u.ports, port)
	if err := u.service.DeletePortMappingCtx(ctx, "", external, tcp); err != nil {
		return oneLine(err)
	}
	return nil
}

// String implements Gateway.
func (u *upnp) String() string { return "UPnP" }
