package mounts

import "path/filepath"

// Shared is SameDisk for any two paths. It reports false if one of them does not exist.
func Shared(a, b string) bool {
	first, errFirst := resolve(a)
	second, errSecond := resolve(b)
	return errFirst == nil && errSecond == nil && SameDisk(first, second)
}

func resolve(path string) (string, error) {
	absolute, err := filepath.Abs(path)
	if err != nil {
		return "", err
	}
	return filepath.EvalSymlinks(absolute)
}
