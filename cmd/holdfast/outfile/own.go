package outfile

import (
	"context"
	"encoding/hex"
	"hash"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/zeebo/blake3"

	"holdfast/cmd/holdfast/cli"
	"holdfast/internal/system/atomicfile"
)

// This file holds how a nightly command knows its own file: by the record of what this machine has written, or by a seal.

const (
	recordName  = "outputs.json"
	mostOutputs = 4096
	mostAtAPath = 32 // several disks may take turns there
	sumDigits   = 64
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

// sumOfFile also reports whether the file ends with the sum of all bytes before that.
func sumOfFile(path string) (_ sum, isSealed bool, _ error) {
	file, err := os.Open(path)
	if err != nil {
		return "", false, err
	}
	defer file.Close()
	h := newHash()
	body := &withholder{to: h}
	if _, err := io.Copy(body, file); err != nil {
		return "", false, err
	}
	isSealed = sumOf(h) == sum(body.last)
	h.Write(body.last)
	return sumOf(h), isSealed, nil
}

// Seal returns the text with which an archive ends. File.Write puts the sum in place of its last digits.
func Seal(snapshot string) string {
	return "holdfast " + snapshot + ", BLAKE3 " + strings.Repeat("0", sumDigits)
}

// writeSealed needs the hash of all that w has got.
func writeSealed(w io.Writer, written hash.Hash, fill func(io.Writer) error) error {
	if err := fill(&withholder{to: w}); err != nil {
		return err
	}
	_, err := io.WriteString(w, string(sumOf(written)))
	return err
}

// withholder passes on all but the last sumDigits bytes.
type withholder struct {
	to   io.Writer
	last []byte
}

func (w *withholder) Write(p []byte) (int, error) {
	w.last = append(w.last, p...)
	passed := max(0, len(w.last)-sumDigits)
	_, err := w.to.Write(w.last[:passed])
	w.last = slices.Delete(w.last, 0, passed)
	return len(p), err
}

func (f File) outputWith(content sum) output {
	path := realPath(f.Path)
	return output{Path: sumOfText(path), Content: sumOfText(path + "\x00" + string(content))}
}

func recordFile() (atomicfile.JSONFile, error) {
	home, err := cli.Home()
	return atomicfile.JSONFile{Path: filepath.Join(home.Dir, recordName), Limit: 1 << 20, OnDamage: atomicfile.IgnoreDamage, LockWait: 5 * time.Second}, err
}

// isOwn reports whether holdfast has written the old file, and it is unchanged.
func (f File) isOwn() bool {
	content, isSealed, err := sumOfFile(f.Path)
	if err != nil || isSealed {
		return isSealed
	}
	record, err := recordFile()
	if err != nil {
		return false
	}
	outputs, _ := atomicfile.LoadJSON[[]output](record) // a damaged record knows no file
	return slices.Contains(outputs, f.outputWith(content))
}

// remember ignores failures, as on a rescue system without a home.
// An interrupt does not stop it, since the file is written by then.
func (f File) remember(content sum) {
	record, err := recordFile()
	if err != nil {
		return
	}
	latest := f.outputWith(content)
	_, _ = atomicfile.UpdateJSON(context.Background(), record, func(outputs *[]output) {
		others := slices.DeleteFunc(*outputs, func(o output) bool { return o == latest })
		isElsewhere := func(o output) bool { return o.Path != latest.Path }
		if here := slices.DeleteFunc(slices.Clone(others), isElsewhere); len(here) >= mostAtAPath {
			others = slices.DeleteFunc(others, func(o output) bool { return o == here[0] })
		}
		*outputs = append(others[max(0, len(others)+1-mostOutputs):], latest)
	})
}
