package outfile

import (
	"context"
	"encoding/hex"
	"hash"
	"io"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/zeebo/blake3"

	"holdfast/cmd/holdfast/cli"
	"holdfast/internal/system/atomicfile"
)

// This file holds the record of the outputs that this machine has written. With it, a nightly command replaces its own
// file. Without it, that file is set aside once.

const (
	recordName  = "outputs.json"
	mostOutputs = 4096
)

// sum is a BLAKE3 hash in hex. The empty one is that of nothing.
type sum string

// output is one line of the record. It shows neither the path nor the content.
type output struct {
	Path    sum `json:"path"`
	Content sum `json:"content"` // of the path and the content's sum
}

func newHash() hash.Hash { return blake3.New() }

func sumOf(h hash.Hash) sum { return sum(hex.EncodeToString(h.Sum(nil))) }

func sumOfText(text string) sum {
	bytes := blake3.Sum256([]byte(text))
	return sum(hex.EncodeToString(bytes[:]))
}

func sumOfFile(path string) (sum, error) {
	file, err := os.Open(path)
	if err != nil {
		return "", err
	}
	defer file.Close()
	h := newHash()
	if _, err := io.Copy(h, file); err != nil {
		return "", err
	}
	return sumOf(h), nil
}

func (f File) outputWith(content sum) output {
	path := realPath(f.Path)
	return output{Path: sumOfText(path), Content: sumOfText(path + "\x00" + string(content))}
}

func recordFile() (atomicfile.JSONFile, error) {
	home, err := cli.Home()
	return atomicfile.JSONFile{Path: filepath.Join(home.Dir, recordName), Limit: 1 << 20, OnDamage: atomicfile.IgnoreDamage, LockWait: 5 * time.Second}, err
}

// isKnown reports whether the old file has the content that is to be written, or that holdfast has last written there.
func (f File) isKnown(written sum) bool {
	content, err := sumOfFile(f.Path)
	if err != nil {
		return false
	}
	if content == written {
		return true
	}
	record, err := recordFile()
	if err != nil {
		return false
	}
	outputs, _ := atomicfile.LoadJSON[[]output](record) // a damaged record knows no file
	return slices.Contains(outputs, f.outputWith(content))
}

// remember ignores failures, as on a rescue system without a home: the next run then sets the file aside.
// An interrupt does not stop it, since the file is written by then.
func (f File) remember(content sum) {
	record, err := recordFile()
	if err != nil {
		return
	}
	latest := f.outputWith(content)
	_, _ = atomicfile.UpdateJSON(context.Background(), record, func(outputs *[]output) {
		others := slices.DeleteFunc(*outputs, func(o output) bool { return o.Path == latest.Path })
		*outputs = append(others[max(0, len(others)+1-mostOutputs):], latest)
	})
}
