//go:build slow

package exit

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/spf13/cobra"

	"holdfast/node/identity"
	"holdfast/node/nodeconfig"
)

// What goes wrong with a node is explained by its folder and disks, never by what merchants have.
func TestNodesAreExplainedAsNodes(t *testing.T) {
	for _, err := range []error{
		syscall.ENOSPC, syscall.EROFS, syscall.EACCES, syscall.EIO, syscall.EMFILE, syscall.EADDRINUSE, errors.New("anything else"), nodeconfig.ErrRunning, nodeconfig.ErrConfig,
	} {
		failing := &cobra.Command{RunE: func(*cobra.Command, []string) error {
			return fmt.Errorf("open node: %w", &fs.PathError{Op: "open", Path: "x", Err: err})
		}}
		parent := &cobra.Command{}
		parent.AddCommand(failing)
		AboutNodes(parent)
		got := Explain(failing.RunE(failing, nil))
		if got.Hint.String() == "" || strings.Contains(got.Hint.String(), "HOLDFAST_") || strings.Contains(got.Hint.String(), "cache") || strings.Contains(got.Hint.String(), "saved") {
			t.Errorf("%v: %q", err, got.Hint)
		}
		if before := Explain(fmt.Errorf("x: %w", err)); err != syscall.EADDRINUSE && before.Exit != got.Exit {
			t.Errorf("%v: exit %v, and without a node %v", err, got.Exit, before.Exit)
		}
	}
	if got := Explain(ofNode{Usagef("--dir is needed")}); got.Exit != Usage {
		t.Errorf("%+v", got)
	}
}

func TestDamagedIdentityNamesTheRemedy(t *testing.T) {
	dir := t.TempDir()
	if err := os.Mkdir(filepath.Join(dir, "keys"), 0o700); err != nil {
		t.Fatal(err)
	}
	for _, name := range []string{identity.NodeKeyName, identity.CertificateName} {
		if err := os.WriteFile(filepath.Join(dir, name), nil, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	_, key := identity.ReadKeys(dir)
	_, _, certificate := identity.ReadCertificate(dir)
	for _, err := range []error{key, certificate} {
		if got := Explain(ofNode{err}); got.Hint.String() != hintRestoreFile || got.Exit != Explain(err).Exit {
			t.Errorf("%v: %+v", err, got)
		}
	}
}
