//go:build !linux

package direct

func hugeBuffer(size int) (p []byte, free func()) { return Buffer(size), func() {} }
