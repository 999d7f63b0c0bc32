package restoring

import (
	"bufio"
	"bytes"
	"encoding/json"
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
	file.Overwrite = file.Overwrite || isCutReport(f.Report)
	return file
}

// isCutReport reports whether a file is the report of a restore that was killed, and so could not note it as its own.
func isCutReport(path string) bool {
	if info, err := os.Stat(path); err != nil || !info.Mode().IsRegular() {
		return false
	}
	file, err := os.Open(path)
	if err != nil {
		return false
	}
	defer file.Close()
	lines := bufio.NewReaderSize(file, 1<<20)
	for count := 0; ; count++ {
		line, err := lines.ReadSlice('\n')
		if err != nil { // the last line may be cut anywhere
			start := []byte(`{"message_type":"`)
			beginsRight := bytes.HasPrefix(line, start) || bytes.HasPrefix(start, line)
			return count > 0 && beginsRight && len(line) < lines.Size()
		}
		if !isInnerLine(line) {
			return false
		}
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
