//go:build slow && !linux

package drill

import "testing"

func smallDisk(t *testing.T) string {
	t.Skip("cannot mount a small disk on this system")
	return ""
}
