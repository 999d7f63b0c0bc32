package relocate

import (
	"fmt"
	"net"
	"slices"
	"strconv"
	"strings"

	"holdfast/internal/system/sockets"
)

// portsTried keeps a machine's nodes close enough to find each other behind one router.
const portsTried = 16

// FitListen returns valid addresses of node.toml as this machine can listen on them. A port that is taken becomes
// the next free one. It leaves out a family of addresses that this machine lacks, such as IPv6. If this machine
// lacks a particular IP address, it returns nothing: only the operator knows which address may take its place.
//
// SPEC: A moved node listens on no other IP address than before, unless `--listen` names it.
func FitListen(listen []string) (fitted []string) {
	for _, addr := range listen {
		parts := strings.Split(addr, "/") // "", ip4, HOST, tcp, PORT
		family, host := parts[1], parts[2]
		first, err := strconv.Atoi(parts[4])
		if err != nil || !strings.HasPrefix(family, "ip") {
			fitted = append(fitted, addr)
			continue
		}
		ip := net.ParseIP(host)
		isOfOneMachine := !ip.IsUnspecified() && !ip.IsLoopback()
		if isOfOneMachine && !canListen(family, host, 0) {
			return nil
		}
		for port := first; port < first+portsTried; port++ {
			if canListen(family, host, port) {
				fitted = append(fitted, fmt.Sprintf("/%s/%s/tcp/%d", family, host, port))
				break
			}
		}
	}
	return slices.Compact(fitted)
}

// KeepHosts replaces each value of --listen that is only a port by the old addresses at that port. Elsewhere, a port
// alone stands for all of a machine's addresses.
func KeepHosts(typed, old []string) (all []string) {
	for _, text := range typed {
		port, err := strconv.ParseUint(strings.TrimPrefix(text, ":"), 10, 16)
		if err != nil {
			all = append(all, text)
			continue
		}
		for _, addr := range old {
			host, _, _ := strings.Cut(addr, "/tcp/")
			all = append(all, fmt.Sprintf("%s/tcp/%d", host, port))
		}
	}
	return slices.Compact(all)
}

func canListen(family, host string, port int) bool {
	return sockets.Try(sockets.System{}, "tcp"+strings.TrimPrefix(family, "ip"), net.JoinHostPort(host, strconv.Itoa(port))) == nil
}
