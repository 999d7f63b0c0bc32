package seats

import (
	"fmt"
	"strconv"

	"holdfast/internal/lazy"
)

// Zone says where a seat of a store is. Its text stands in the node's certificate and in the charter.
type Zone struct {
	Machine string // the store's ID: all its seats run on one machine
	Disk    int    // from 1; folders on one device have the same number
}

var zonePattern = lazy.Regexp(`^own-([0-9a-f]{8})/disk-([1-9][0-9]{0,5})$`)

// ParseZone reads a zone such as own-3fa2b1c9/disk-2. It reports false for the zone of any other node.
func ParseZone(text string) (Zone, bool) {
	found := zonePattern().FindStringSubmatch(text)
	if found == nil {
		return Zone{}, false
	}
	disk, err := strconv.Atoi(found[2])
	return Zone{Machine: found[1], Disk: disk}, err == nil
}

func (z Zone) String() string { return fmt.Sprintf("%s/disk-%d", networkOf(z.Machine), z.Disk) }

func networkOf(store string) string { return "own-" + store }

// IsNetwork reports whether a network's name is one that a store has founded.
func IsNetwork(name string) bool { return zonePattern().MatchString(name + "/disk-1") }

// InOneStore reports whether some zones are all those of the same store.
func InOneStore(zones []string) bool {
	machines := map[string]bool{}
	for _, text := range zones {
		zone, ok := ParseZone(text)
		if !ok {
			return false
		}
		machines[zone.Machine] = true
	}
	return len(machines) == 1
}
