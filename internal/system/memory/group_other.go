//go:build !unix

package memory

func (group) identity() uint64 { return 0 }
