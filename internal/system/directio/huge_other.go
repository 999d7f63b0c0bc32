//go:build !linux

package directio

func hugeBuffer(size int) (p []byte, free func()) { return Buffer(size), func() {} }
