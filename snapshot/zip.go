package snapshot

import (
	"archive/zip"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"math"
	"strings"
	"time"

	"holdfast/seal"
	"holdfast/snapshot/treepath"
)

// A zip's table of contents stays in memory until its end.
const (
	zipRoom  = 1 << 30
	zipEntry = 300 // what an entry takes besides its name
)

var errLargeZip = errors.New("the folder has too many files for a zip; write a tar")

// Zip writes a directory as TarAs does, as an uncompressed zip archive. See ZipHeader for what it keeps.
// The comment, which may be empty, makes the archive's last bytes.
func Zip(ctx context.Context, src Source, dir *Node, name, comment string, w io.Writer) error {
	z := &zipWriter{src: src, w: zip.NewWriter(w), room: zipRoom}
	var names []string
	for _, e := range treepath.Split(name) {
		names = append(names, portableName(e))
	}
	err := z.add(ctx, strings.Join(names, "/"), dir, 0)
	if err == nil {
		err = CloseZip(z.w, z.special, comment)
	}
	if err != nil {
		return fmt.Errorf("write zip: %w", err)
	}
	return nil
}

type zipWriter struct {
	src           Source
	w             *zip.Writer
	room, special int
}

func (z *zipWriter) add(ctx context.Context, name string, n *Node, level int) error {
	if name == "" {
		return z.addFolder(ctx, "", n.Tree, level)
	}
	head := ZipHeader(name, n)
	if head == nil {
		z.special++
		return nil
	}
	if z.room -= zipEntry + len(name); z.room < 0 {
		return errLargeZip
	}
	w, err := z.w.CreateHeader(head)
	switch {
	case err != nil:
	case n.Type == Dir:
		return z.addFolder(ctx, name+"/", n.Tree, level)
	case n.Type == File:
		err = copyContent(ctx, z.src, n, w)
	default:
		_, err = w.Write(n.Target)
	}
	if err != nil {
		return fmt.Errorf("%q: %w", name, err)
	}
	return nil
}

func (z *zipWriter) addFolder(ctx context.Context, prefix string, tree seal.ChunkID, level int) error {
	d, err := NewDirReader(ctx, z.src, tree, level)
	for err == nil {
		var n *Node
		if n, err = d.Read(ctx); IsEnd(err) {
			return nil
		} else if err != nil {
			break
		}
		node := *n
		if node.Type == Dir {
			d.Rest()
		}
		name, err := ZipName(string(node.Name), func(name string) (bool, error) {
			_, err := lookIn(ctx, z.src, tree, name)
			if errors.Is(err, ErrNotFound) {
				return false, nil
			}
			return true, err
		})
		if err == nil {
			err = z.add(ctx, prefix+name, &node, level+1)
		}
		if err != nil {
			return err
		}
	}
	return fmt.Errorf("%q: %w", prefix, err)
}

// CloseZip ends an archive, and says before its comment how many nodes had no ZipHeader.
func CloseZip(z *zip.Writer, special int, comment string) error {
	if special > 0 {
		comment = fmt.Sprintf("Devices, pipes and sockets left out: %d. holdfast restore restores them. %s", special, comment)
	}
	if err := z.SetComment(strings.TrimSpace(comment)); err != nil {
		return err
	}
	return z.Close()
}

// ZipName returns a name that is one path element on Windows too, and that no other entry of its folder
// gets. A changed name gives way to one that the folder has, by a prefix that no changed name has:
// escaping every % would rename many ordinary files.
func ZipName(stored string, has func(name string) (bool, error)) (string, error) {
	name := portableName(stored)
	for ; name != stored; name = "%-" + name {
		if taken, err := has(name); err != nil || !taken {
			return name, err
		}
	}
	return name, nil
}

// portableName escapes backslashes, and names that Windows would drop: it removes dots and spaces at the end.
// No two names that it changes get the same result.
func portableName(name string) string {
	if strings.Trim(name, ". ") == "" {
		return strings.NewReplacer(".", "%2E", " ", "%20").Replace(name)
	}
	if strings.Contains(name, `\`) {
		return strings.NewReplacer(`\`, "%5C", "%", "%25").Replace(name)
	}
	return name
}

// ZipHeader describes a file, folder or symbolic link with its mode, numeric owner and time; it is nil for
// other nodes. Zip has no ACLs, so the group gets its own rights and not those of the mask.
func ZipHeader(name string, n *Node) *zip.FileHeader {
	mode := fs.FileMode(n.ModeWithoutACL()).Perm()
	for i, bit := range []fs.FileMode{fs.ModeSticky, fs.ModeSetgid, fs.ModeSetuid} {
		if n.Mode&(0o1000<<i) != 0 {
			mode |= bit
		}
	}
	switch n.Type {
	case File:
	case Dir:
		mode, name = mode|fs.ModeDir, name+"/"
	case Symlink:
		mode |= fs.ModeSymlink
	default:
		return nil
	}
	le := binary.LittleEndian
	owner := le.AppendUint32([]byte{'u', 'x', 11, 0, 1, 4}, uint32(n.UID))
	head := &zip.FileHeader{Name: name, Extra: le.AppendUint32(append(owner, 4), uint32(n.GID))}
	head.SetMode(mode)
	setZipTime(head, n.MTime, time.Local)
	return head
}

// setZipTime writes a time in the three forms that tools read, each as near as it can hold it.
func setZipTime(head *zip.FileHeader, t Time, zone *time.Location) {
	le := binary.LittleEndian
	// The form of MS-DOS has no zone, so tools take it for local time.
	first, last := time.Date(1980, 1, 1, 0, 0, 0, 0, zone), time.Date(2107, 12, 31, 23, 59, 58, 0, zone)
	dos := time.Unix(min(max(t[0], first.Unix()), last.Unix()), 0).In(zone)
	head.ModifiedDate = uint16((dos.Year()-1980)<<9 | int(dos.Month())<<5 | dos.Day()) //nolint:staticcheck // Modified would wrap around outside these years
	head.ModifiedTime = uint16(dos.Hour()<<11 | dos.Minute()<<5 | dos.Second()/2)      //nolint:staticcheck // as above

	// That of Info-ZIP has seconds from 1970 to 2106.
	head.Extra = le.AppendUint32(append(head.Extra, 'U', 'T', 5, 0, 1), uint32(min(max(t[0], 0), math.MaxUint32)))

	// That of NTFS has steps of 100 ns from 1601 on, for the times of modification, access and creation.
	const epoch, step = -11_644_473_600, 100
	if t[0] >= epoch && t[0] < math.MaxInt64/(1_000_000_000/step)+epoch {
		head.Extra = append(head.Extra, 0x0a, 0, 32, 0, 0, 0, 0, 0, 1, 0, 24, 0)
		for range 3 {
			head.Extra = le.AppendUint64(head.Extra, uint64((t[0]-epoch)*(1e9/step)+t[1]/step))
		}
	}
}
