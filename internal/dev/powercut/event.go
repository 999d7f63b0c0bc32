package powercut

import (
	"fmt"
	"io/fs"
	"strings"
	"time"
)

type op string

const (
	opCreate   op = "create" // of a file, a folder or a symbolic link
	opLink     op = "link"
	opRemove   op = "remove"
	opRename   op = "rename"
	opExchange op = "exchange"
	opWrite    op = "write"
	opTruncate op = "truncate"
	opSetAttr  op = "set attributes"
	opFlush    op = "flush"
	opFlushAll op = "flush all"
)

// fileID identifies a file or a folder for the life of a disk.
type fileID int

const rootID fileID = 1

// entry is a name in a folder.
type entry struct {
	Folder fileID
	Name   string
}

type attributes struct {
	Mode     fs.FileMode
	UID, GID int
	Modified time.Time
}

// event is one step.
type event struct {
	Op       op
	File     fileID
	From, To entry  // the name that goes, and the name that comes
	Offset   int64  // or the new size
	Data     []byte // or the target of a symbolic link
	Attr     attributes
}

// describe lists the last events for a failed test.
func describe(events []event) string {
	const shown = 12
	names := map[fileID]string{rootID: "."}
	var text strings.Builder
	for i, e := range events {
		if e.Op == opCreate {
			names[e.File] = e.To.Name
		}
		if i >= len(events)-shown {
			fmt.Fprintf(&text, "\n%5d %s %s", i+1, e.Op, strings.Join(strings.Fields(e.From.Name+" "+e.To.Name), " to "))
			if e.From.Name+e.To.Name == "" {
				text.WriteString(names[e.File])
			}
		}
	}
	return text.String()
}
