//go:build !linux && !darwin

package mount

import (
	"context"
	"fmt"
	"runtime"

	"holdfast/vault/view/tree"
)

// Serve fails: this system has no FUSE.
func Serve(context.Context, *tree.Tree, string, Options) error {
	return fmt.Errorf("%w on %s", ErrUnavailable, runtime.GOOS)
}
