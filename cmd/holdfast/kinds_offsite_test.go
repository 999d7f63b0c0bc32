//go:build slow

package main

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"holdfast/vault/datakind"
)

// recoverFromCopy takes every kind from an off-site copy with bad blocks: as files, through the Python reader, and into a new vault.
func (v *everyKind) recoverFromCopy() {
	disk, download := v.Path("usb", "copy"), v.Path("download")
	v.Must(os.MkdirAll(v.Path("usb"), 0o700))
	v.Run(0, "offsite", "add", disk, "--no-locks", "--yes")
	v.wantEveryKind("drill", "--offsite", disk)
	states := v.heldStates()
	v.Run(0, "offsite", "remove", disk)

	v.spoilEveryOriginal(disk)

	v.On("after the fire")
	fromCopy := func(args ...string) []string {
		return slices.Concat([]string{"recover", "--phrase-file", v.Kit, "--offsite", disk}, args)
	}
	v.wantEveryKind(fromCopy("--list")...)
	for kind, c := range kindCases() {
		for name, flags := range map[string][]string{"in place": nil, "downloaded": {"--copy-to", v.Path("download of", string(kind))}} {
			v.Run(0, fromCopy(slices.Concat(c.offline, flags, []string{"--target", v.Path(name, string(kind))})...)...)
			v.wantIn(v.Path(name, string(kind)), v.content[kind])
		}
	}
	v.Run(0, fromCopy("--copy-to", download)...)
	v.TB.(*testing.T).Run("python", func(t *testing.T) {
		w := *v
		w.Shop = v.In(t)
		w.rescueWithPython("python from copy", disk)
	})

	out, _ := v.Run(0, "vault", "move", "--from-offsite", disk, "--phrase-file", v.Kit, "--bootstrap", v.Net.Bootstrap()[0], "--yes", "--json")
	for _, c := range v.reportIn(out) {
		if c.Count == nil || *c.Count == 0 || c.Damaged || c.LeftOut != "" {
			v.Errorf("the move does not carry the %s:\n%s", c.Kind.Plural(), out)
		}
	}
	v.wantEveryKind("hold", "list")
	v.Run(0, "check", "--read-data")
	if got := v.heldStates(); got < states {
		v.Errorf("the new vault has %d of %d held states", got, states)
	}
	v.Run(0, "restore", "latest", "--target", v.Path("new", "files"))
	v.wantIn(v.Path("new", "files"), v.content[datakind.Snapshots])
	v.Run(0, "restore", "--bucket", "tax", "--versions", "locked", "--target", v.Path("new", "tax"))
	v.wantIn(v.Path("new", "tax"), v.content[datakind.LockedVersions])
	v.wantIn(v.Path("new", "tax"), []byte("the dropped invoice"))
}

// spoilEveryOriginal wipes the middle block of each shard and each file of the ledger, so all depends on the spares.
func (v *everyKind) spoilEveryOriginal(disk string) {
	const block = 4 << 10
	for _, pattern := range []string{"shards/*/*/*/*", "ledger/*/*/*"} {
		paths, err := filepath.Glob(filepath.Join(disk, pattern))
		if v.Must(err); len(paths) == 0 {
			v.Fatalf("the copy has no %s", pattern)
		}
		for _, path := range paths {
			content := []byte(v.Read(path))
			at := len(content) / 2 / block * block
			clear(content[at:min(at+block, len(content))])
			v.Must(os.WriteFile(path, content, 0o600))
		}
	}
}

func (v *everyKind) heldStates() int {
	out, _ := v.Run(0, "hold", "list")
	return strings.Count(out, "(buckets")
}
