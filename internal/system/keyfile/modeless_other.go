//go:build !linux && !darwin

package keyfile

func modeless(string) bool { return false }
