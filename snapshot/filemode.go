package snapshot

import "io/fs"

// FileMode returns the node's type and rights in Go's form.
func (n *Node) FileMode() fs.FileMode {
	mode := fs.FileMode(n.Mode).Perm()
	for _, b := range specialBits {
		if n.Mode&b.bit != 0 {
			mode |= b.mode
		}
	}
	for _, kind := range []fs.FileMode{fs.ModeDir, fs.ModeSymlink, fs.ModeNamedPipe, fs.ModeSocket, fs.ModeDevice, fs.ModeDevice | fs.ModeCharDevice} {
		if t, _ := TypeOf(kind); t == n.Type {
			mode |= kind
		}
	}
	return mode
}
