package snapshot

import "io/fs"

// TypeOf returns the type of a file; false for kinds that have no node.
func TypeOf(m fs.FileMode) (Type, bool) {
	switch m.Type() {
	case 0:
		return File, true
	case fs.ModeDir:
		return Dir, true
	case fs.ModeSymlink:
		return Symlink, true
	case fs.ModeNamedPipe:
		return Fifo, true
	case fs.ModeSocket:
		return Socket, true
	case fs.ModeDevice | fs.ModeCharDevice:
		return Char, true
	case fs.ModeDevice:
		return Block, true
	}
	return "", false
}

// ModeBits converts Go's mode into permission bits with setuid, setgid, sticky.
func ModeBits(m fs.FileMode) int64 {
	bits := int64(m.Perm())
	for _, b := range specialBits {
		if m&b.mode != 0 {
			bits |= b.bit
		}
	}
	return bits
}

// FileMode converts back.
func FileMode(bits int64) fs.FileMode {
	m := fs.FileMode(bits & 0o777)
	for _, b := range specialBits {
		if bits&b.bit != 0 {
			m |= b.mode
		}
	}
	return m
}

var specialBits = [...]struct {
	mode fs.FileMode
	bit  int64
}{{fs.ModeSetuid, 0o4000}, {fs.ModeSetgid, 0o2000}, {fs.ModeSticky, 0o1000}}
