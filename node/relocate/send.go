package relocate

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"

	"holdfast/internal/system/linkguard"
	"holdfast/node/identity"
	"holdfast/node/nodeconfig"
)

// Sender is the old folder's end of a move. It is of no further use after an error.
type Sender struct {
	// Progress is told how many bytes of a copy have been sent. It may be nil.
	Progress func(sent, total int64)

	dir     string
	folder  string // the new folder's ID
	stream  stream
	buffer  []byte
	sent    int64
	planned int64
}

// Copied is what one copy has done.
type Copied struct {
	Bytes  int64
	Unread int // shards that were left out, because they could not be read or were gone
}

// Connect greets a [Receive] at the other end of a stream. Volumes has the paths that extra volumes get there.
// It returns ErrUncopyable for what the last copy could not take along.
func Connect(ctx context.Context, dir string, volumes map[string]string, r io.Reader, w io.Writer) (*Sender, error) {
	from, err := readSource(dir)
	if err != nil {
		return nil, err
	}
	h := hello{Version: version, Node: from.cert.Node.String(), Volumes: map[string]string{}}
	for name := range from.paths {
		if name != inFolder && name != nodeconfig.MainVolume {
			h.Volumes[name] = volumes[name]
		}
	}
	for name := range volumes {
		if _, known := h.Volumes[name]; !known {
			return nil, fmt.Errorf("%w besides the main one: %q", nodeconfig.ErrNoVolume, name)
		}
	}
	if h.Folder, err = releasedTo(dir); err != nil {
		return nil, err
	}
	if h.Rest, err = from.sizeOfRest(ctx); err != nil {
		return nil, err
	}
	s := &Sender{dir: dir, stream: newStream(r, w), buffer: make([]byte, maxChunk)}
	_ = writeLine(s.stream.w, h) // await reports a failure
	greeted, err := s.stream.await()
	if s.folder = greeted.Folder; err == nil && s.folder == "" {
		err = ErrStream
	}
	return s, err
}

// sizeOfRest returns the bytes of each volume that only the last copy has; nothing if that may have begun.
func (s source) sizeOfRest(ctx context.Context) (map[string]int64, error) {
	if identity.IsSealed(s.dir) {
		return nil, nil
	}
	entries, err := s.list(ctx, scope{rest: true})
	sizes := map[string]int64{}
	for _, e := range entries {
		sizes[e.Volume] += e.Size
	}
	return sizes, err
}

// CheckApart refuses new paths on this machine that lie within the node's folder or its volumes.
func CheckApart(dir string, paths ...string) error {
	from, err := readSource(dir)
	if err != nil {
		return err
	}
	for _, path := range paths {
		for _, own := range from.paths {
			if within(path, own) {
				return fmt.Errorf("%w: %s lies in the node's own %s", ErrOccupied, path, own)
			}
		}
	}
	return nil
}

func within(path, top string) bool {
	rel, err := filepath.Rel(top, path)
	return err == nil && filepath.IsLocal(rel)
}

// Copy sends the shards that the new folder lacks, and neither keys nor votes. The node may run meanwhile.
func (s *Sender) Copy(ctx context.Context) (Copied, error) { return s.send(ctx, false) }

// Check reads all that Finish will send beyond the shards, and changes nothing. The node may run meanwhile.
//
// SPEC: Before the node stops, the move has read every file of the last copy, and the new machine has confirmed the room for them.
func (s *Sender) Check(ctx context.Context) error {
	from, err := readSource(s.dir)
	if err != nil || identity.IsSealed(s.dir) {
		return err
	}
	if _, err := identity.ReadKeys(s.dir); err != nil {
		return err
	}
	_, err = from.list(ctx, scope{rest: true, digests: true})
	return err
}

// Finish seals the folder and sends all the rest. It returns nodeconfig.ErrRunning while the node runs.
// It can be repeated until the new folder is opened, and then mends what differs there.
func (s *Sender) Finish(ctx context.Context) (c Copied, err error) {
	unlock, err := nodeconfig.LockFolder(s.dir)
	if err != nil {
		return c, err
	}
	defer func() { err = errors.Join(err, unlock()) }()
	if err := seal(ctx, s.dir); err != nil {
		return c, err
	}
	return s.send(ctx, true)
}

func (s *Sender) send(ctx context.Context, whole bool) (c Copied, err error) {
	from, err := readSource(s.dir)
	if err != nil {
		return c, err
	}
	entries, err := from.list(ctx, scope{shards: true, rest: whole, digests: true})
	if err != nil {
		return c, err
	}
	files, keys, err := s.offer(whole, entries)
	if err != nil {
		return c, err
	}
	if c.Unread, err = s.sendAll(ctx, from, files); err != nil {
		return c, err
	}
	// SPEC: The keys leave last, and for one folder only, which the old folder notes first.
	if whole {
		if err := steps(ctx, func() error { return release(s.dir, s.folder) }); err != nil {
			return c, err
		}
	}
	_, err = s.sendAll(ctx, from, keys)
	c.Bytes = s.sent
	return c, err
}

// offer returns what the new folder lacks.
func (s *Sender) offer(whole bool, entries []entry) (files, keys []entry, err error) {
	_ = writeList(s.stream.w, whole, entries) // await reports a failure
	if _, err := s.stream.await(); err != nil {
		return nil, nil, err
	}
	lacks := make([]byte, len(entries))
	if _, err := io.ReadFull(s.stream.r, lacks); err != nil {
		return nil, nil, cut(err)
	}
	files, keys = wanted(entries, lacks)
	s.sent, s.planned = 0, 0
	for _, e := range files {
		s.planned += e.Size
	}
	return files, keys, nil
}

// wanted returns the files of a pass in the order in which they are sent.
func wanted(entries []entry, lacks []byte) (files, keys []entry) {
	for i, e := range entries {
		switch {
		case lacks[i] == 0 || e.Dir:
		case e.isKey():
			keys = append(keys, e)
		default:
			files = append(files, e)
		}
	}
	return files, keys
}

// sendAll returns when the files are on the new folder's disk. A shard that cannot be read keeps back no other file.
func (s *Sender) sendAll(ctx context.Context, from source, files []entry) (unread int, _ error) {
	for _, e := range files {
		err := s.sendFile(ctx, from, e)
		isOfFile := errors.As(err, new(*os.PathError)) && !errors.Is(err, ErrCut)
		isRefused := errors.Is(err, os.ErrPermission) || errors.Is(err, linkguard.ErrForeignLink)
		if isOfFile && !isRefused && e.isBulk() {
			unread++
			err = s.stream.writeChunk(withdrawn, nil)
		}
		if errors.Is(err, ErrCut) {
			break // await finds the cause
		}
		if err != nil {
			return unread, err
		}
	}
	_, err := s.stream.await()
	return unread, err
}

func (s *Sender) sendFile(ctx context.Context, from source, e entry) error {
	path, size := from.pathOf(e), e.Size
	f, err := from.user.open(path)
	if err != nil {
		return err
	}
	defer f.Close()
	for size > 0 {
		if err := ctx.Err(); err != nil {
			return err
		}
		chunk := s.buffer[:min(size, maxChunk)]
		if _, err := io.ReadFull(f, chunk); err != nil {
			return &os.PathError{Op: "copy", Path: path, Err: err}
		}
		if err := s.stream.writeChunk(uint32(len(chunk)), chunk); err != nil {
			return err
		}
		size -= int64(len(chunk))
		s.sent += int64(len(chunk))
		if s.Progress != nil {
			s.Progress(s.sent, s.planned)
		}
	}
	return s.stream.writeChunk(endOfFile, nil)
}
