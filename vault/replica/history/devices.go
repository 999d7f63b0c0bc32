package history

import (
	"cmp"
	"fmt"
	"slices"
	"sort"
	"strings"
	"time"

	"holdfast/internal/errkind"
	"holdfast/internal/ident"
	"holdfast/ledger"
)

// DeviceName returns what a lane's device is called.
func (h *History) DeviceName(lane ident.PublicKey) string {
	return cmp.Or(h.Grants[lane].Name, lane.Short())
}

// What can be wrong when a device is named.
var (
	ErrNoDevice    = errkind.New(errkind.Invalid, "no such device")
	ErrManyDevices = errkind.New(errkind.Invalid, "several devices have that name")
)

// FindDevice finds a device, enrolled or not, by its key, the beginning of its key, or its
// name. Of several with one name those that were revoked count only if all were.
func (h *History) FindDevice(ref string) (Device, error) {
	all := append(h.Devices(), h.unenrolled()...)
	var found []Device
	for _, d := range all {
		if d.Grant.Device.String() == ref {
			return d, nil
		}
		if d.Grant.Name == ref || BeginsKey(ref, d.Grant.Device) {
			found = append(found, d)
		}
	}
	if live := slices.DeleteFunc(slices.Clone(found), func(d Device) bool { return d.Revoked }); len(live) > 0 {
		found = live
	}
	switch len(found) {
	case 0:
		return Device{}, fmt.Errorf("%w: %s", ErrNoDevice, ref)
	case 1:
		return found[0], nil
	}
	return Device{}, fmt.Errorf("%w: %s", ErrManyDevices, ref)
}

// minKeyPrefix is the shortest beginning of a key that names somebody.
const minKeyPrefix = 6

// BeginsKey reports whether a text is the beginning of a key, in either form that people see.
func BeginsKey(text string, key ident.PublicKey) bool {
	return len(text) >= minKeyPrefix && (strings.HasPrefix(key.String(), text) || strings.HasPrefix(key.Short(), text))
}

// DeviceRef returns what FindDevice finds a device by: its name, or its key where others
// are called the same or a shell would read more than a name.
func (h *History) DeviceRef(lane ident.PublicKey) string {
	name := h.Grants[lane].Name
	if d, err := h.FindDevice(name); err == nil && d.Grant.Device == lane && isWord(name) {
		return name
	}
	return lane.Short()
}

// isWord reports whether a shell and a flag take a text as it is, and a line has room for it.
func isWord(text string) bool {
	return text != "" && len(text) <= 40 && text[0] != '-' && !strings.ContainsFunc(text, func(r rune) bool {
		return !(r >= 'a' && r <= 'z' || r >= 'A' && r <= 'Z' || r >= '0' && r <= '9' || strings.ContainsRune("._-", r))
	})
}

// Device is an enrolled device, as of the last Sync.
type Device struct {
	Grant   ledger.Grant
	Revoked bool
	Entries int64
	Last    time.Time // of its newest entry
}

// Devices lists the enrolled devices, sorted by name.
func (h *History) Devices() []Device {
	var out []Device
	for key, g := range h.Grants {
		d := Device{Grant: g, Revoked: h.Revoked[key], Entries: h.Height(key)}
		if head, ok := h.Head(key); ok {
			d.Last = head.Time
		}
		out = append(out, d)
	}
	sort.Slice(out, func(i, j int) bool { return out[i].Grant.Name < out[j].Grant.Name })
	return out
}

// unenrolled lists the devices that have snapshots although their enrolment was replaced. They have no
// rights. Checks fail until the owner revokes them.
func (h *History) unenrolled() (out []Device) {
	for lane := range h.Lanes {
		head, ok := h.Head(lane)
		if _, enrolled := h.Grants[lane]; ok && !enrolled && head.Entry.Kind.OfDevice() {
			g := ledger.Grant{Device: lane, Name: h.DeviceName(lane)}
			out = append(out, Device{Grant: g, Revoked: h.Revoked[lane], Entries: h.Height(lane), Last: head.Time})
		}
	}
	return out
}

// GrantOf returns what the owner's lane says about a device.
func (h *History) GrantOf(device ident.PublicKey) (g ledger.Grant, enrolled, revoked bool) {
	g, enrolled = h.Grants[device]
	return g, enrolled, h.Revoked[device]
}
