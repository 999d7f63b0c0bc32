//go:build unix && !linux

package linkguard

import "golang.org/x/sys/unix"

const searchOnly = unix.O_RDONLY | unix.O_DIRECTORY

// openWithoutLinks always fails, so every path is walked.
func openWithoutLinks(int, string) (int, error) { return -1, unix.ENOSYS }

// readLink looks at the link before and after it reads the text, because these systems cannot
// read a link through a descriptor. A link that was moved away and back has a new change time.
func readLink(dir int, name string) (link, unix.Stat_t, error) {
	before, err := statAt(dir, name, unix.AT_SYMLINK_NOFOLLOW)
	if err != nil {
		return link{}, before, err
	}
	text, err := textAt(dir, name)
	if err != nil {
		return link{}, before, err
	}
	after, err := statAt(dir, name, unix.AT_SYMLINK_NOFOLLOW)
	if err != nil {
		return link{}, before, err
	}
	if after.Ino != before.Ino || after.Ctim != before.Ctim {
		return link{}, before, errReplaced
	}
	return link{text: text, owner: before.Uid}, before, nil
}

func hardLinksProtected() bool { return false }

func symlinksProtected() bool { return false }

// judgeAsKernel refuses nothing, since these kernels follow every link.
func (w *walk) judgeAsKernel(folder, link, bool) error { return nil }
