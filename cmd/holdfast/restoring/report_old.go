package restoring

import (
	"bufio"
	"bytes"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"io"
	"os"
	"slices"

	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/outfile"
	"holdfast/snapshot/restorer"
)

// Output returns a named output of a restore. The values of --overwrite that replace changed files replace it too.
func (f Flags) Output(a *cli.App, path string) outfile.File {
	overwrite := f.Options.Overwrite == restorer.IfChanged || f.Options.Overwrite == restorer.Always
	return outfile.File{App: a, Path: path, Overwrite: overwrite, SharesFlag: true}
}

// ReportFile returns the file of --report. Its Path is empty without that flag.
func (f Flags) ReportFile(a *cli.App) outfile.File {
	file := f.Output(a, f.Report)
	file.IsSaved = func() bool { return isUnchangedReport(f.Report) }
	return file
}

// isUnchangedReport reports whether a regular file is a report that ends with its checksum, or that of a killed restore.
func isUnchangedReport(path string) bool {
	file, err := os.Open(path)
	if err != nil {
		return false
	}
	defer file.Close()
	lines := bufio.NewReaderSize(file, 1<<20)
	hash := sha256.New()
	for count := 0; ; count++ {
		line, err := lines.ReadSlice('\n')
		if err != nil { // the last line may be cut anywhere
			start := []byte(`{"message_type":"`)
			beginsRight := bytes.HasPrefix(line, start) || bytes.HasPrefix(start, line)
			return count > 0 && beginsRight && len(line) < lines.Size()
		}
		if !isInnerLine(line) {
			var last reportEndMessage
			isSummary := json.Unmarshal(line, &last) == nil && last.Checksum == hex.EncodeToString(hash.Sum(nil))
			_, err := lines.Peek(1)
			return isSummary && errors.Is(err, io.EOF)
		}
		hash.Write(line)
	}
}

// isInnerLine reports whether a line can come before a report's summary.
func isInnerLine(line []byte) bool {
	var m struct {
		Type string `json:"message_type"`
	}
	inner := []cli.Message{reportSnapshotsMessage{}, reportFileMessage{}, reportRenamedMessage{}, reportUnreadMessage{}}
	return json.Unmarshal(line, &m) == nil && slices.ContainsFunc(inner, func(kind cli.Message) bool { return kind.MessageType() == m.Type })
}
