package snaps

import "holdfast/cmd/holdfast/cli"

// TellRestored names one file or folder of a restore, for -vv.
func TellRestored(a *cli.App, action, path string, size int64) {
	TellItem(a, path, ItemMessage{Action: action, Size: &size})
}

func TellItem(a *cli.App, path string, m ItemMessage) {
	switch {
	case a.Verbose < 2:
	default:
		a.ReportFunc(func() cli.Message {
			m.Item, m.Path = path, cli.PathOf(path)
			return m
		}, func() {
			a.Printf("%-9s  %s\n", m.Action, cli.FileName(path))
		})
	}
}

// ItemMessage is printed by backup -vv and restore -vv for each file or folder.
type ItemMessage struct {
	Action string `json:"action"` // new, modified, unchanged, restored or deleted
	Item   string `json:"item"`   // its path
	cli.Path
	DataSize *int64  `json:"data_size,omitempty"` // in a backup
	Size     *int64  `json:"size,omitempty"`      // in a restore
	Duration float64 `json:"duration,omitempty"`  // in seconds, for a file that was read
}

// MessageType implements cli.Message.
func (ItemMessage) MessageType() string { return "verbose_status" }
