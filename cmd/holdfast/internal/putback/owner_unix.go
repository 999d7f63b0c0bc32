//go:build unix

package putback

import (
	"io/fs"
	"os"
	"syscall"
)

// giveLike gives a folder the owner of a restored one. Only root can, and any other user owns the restored files already.
func giveLike(dir string, restored fs.FileInfo) {
	if stat, ok := restored.Sys().(*syscall.Stat_t); ok {
		_ = os.Lchown(dir, int(stat.Uid), int(stat.Gid))
	}
}
