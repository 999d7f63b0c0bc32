package treepath

import (
	"iter"
	"strings"
)

// Split returns the elements of a path. The root has none.
func Split(name string) []string {
	name = strings.Trim(name, "/")
	if name == "" {
		return nil
	}
	return strings.Split(name, "/")
}

// Upward yields a path as join writes it, then each folder above it; the root is empty.
func Upward(at string) iter.Seq[string] {
	return func(yield func(string) bool) {
		for i := len(at); i >= 0; i-- {
			if (i == len(at) || at[i] == '/') && !yield(at[:i]) {
				return
			}
		}
	}
}

// Join makes a path canonical: a slash before each element, nothing for the root.
func Join(path string) string {
	var out strings.Builder
	for _, e := range Split(path) {
		if e != "" && e != "." {
			out.WriteString("/" + e)
		}
	}
	return out.String()
}
