package sockets

import (
	"net/netip"
	"syscall"
)

// unfitAddrs returns the addresses of IPv6 that will not last, or that another machine has. Package net does not tell
// these flags. If the kernel does not answer, no address is left out.
func unfitAddrs() (unfit []netip.Addr) {
	const (
		unfitFlags = syscall.IFA_F_TEMPORARY | syscall.IFA_F_DEPRECATED | syscall.IFA_F_DADFAILED
		flagsAt    = 2 // in struct ifaddrmsg
	)
	table, err := syscall.NetlinkRIB(syscall.RTM_GETADDR, syscall.AF_INET6)
	if err != nil {
		return nil
	}
	messages, _ := syscall.ParseNetlinkMessage(table)
	for _, m := range messages {
		isAddress := m.Header.Type == syscall.RTM_NEWADDR && len(m.Data) >= syscall.SizeofIfAddrmsg
		if !isAddress || m.Data[flagsAt]&unfitFlags == 0 {
			continue
		}
		attributes, _ := syscall.ParseNetlinkRouteAttr(&m)
		for _, a := range attributes {
			isOwn := a.Attr.Type == syscall.IFA_ADDRESS || a.Attr.Type == syscall.IFA_LOCAL
			ip, _ := netip.AddrFromSlice(a.Value)
			if isOwn && ip.Is6() { // a kernel without IPv6 lists IPv4, where the flag for temporary means secondary
				unfit = append(unfit, ip)
			}
		}
	}
	return unfit
}
