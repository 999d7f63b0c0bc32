//go:build !linux

package snapshot

func keepsInodes(string) (bool, error) { return false, nil }
