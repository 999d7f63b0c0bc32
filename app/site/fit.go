package site

import (
	"fmt"
	"net"
	"os"
	"path/filepath"
	"strings"

	"holdfast/internal/errkind"
	"holdfast/internal/system/sockets"
	"holdfast/node/nodeconfig"
	"holdfast/node/volume"
)

// What keeps a machine from running a new node. Both are found before an invitation is used.
var (
	ErrNoRoom = errkind.New(errkind.Full, "the disk has too little free space for a node")
	ErrListen = errkind.New(errkind.Config, "the node cannot listen on that address")
)

// fitDisk returns the capacity for an offer, on the disk on which dir is or will be.
func fitDisk(dir string, offer int64) (int64, error) {
	on, err := filepath.Abs(dir)
	if err != nil {
		return 0, err
	}
	for _, missing := os.Stat(on); missing != nil && on != filepath.Dir(on); _, missing = os.Stat(on) {
		on = filepath.Dir(on)
	}
	free := volume.FreeOnDisk(on)
	capacity, ok := fit(offer, free)
	if !ok {
		return 0, fmt.Errorf("%w: %s has %d MiB free", ErrNoRoom, on, free>>20)
	}
	return capacity, nil
}

// fit lowers an offer that the disk cannot hold to four fifths of its room, which leaves some for the machine's own files.
func fit(offer, free int64) (capacity int64, ok bool) {
	room := free - volume.ReservedBytes
	if offer <= room {
		return offer, true
	}
	capacity = room / 5 * 4 &^ (1<<20 - 1)
	return capacity, capacity >= nodeconfig.MinCapacity
}

// checkPorts tries addresses that nodeconfig.Config.Validate has accepted.
func checkPorts(m sockets.Machine, listen []string) error {
	for _, a := range listen {
		parts := strings.Split(a, "/")
		version, isIP := strings.CutPrefix(parts[1], "ip")
		if !isIP {
			continue
		}
		if err := sockets.Try(m, "tcp"+version, net.JoinHostPort(parts[2], parts[4])); err != nil {
			return fmt.Errorf("%w: %w", ErrListen, err)
		}
	}
	return nil
}
