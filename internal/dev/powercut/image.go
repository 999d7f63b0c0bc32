package powercut

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
)

// image writes what a cut leaves into an ordinary folder.
type image struct {
	kept  map[*file][]change
	paths map[*file]string // of the files that are written, for their hard links
}

func (s *state) writeImage(dir string, kept []change) error {
	im := image{kept: map[*file][]change{}, paths: map[*file]string{}}
	for _, c := range kept {
		im.kept[c.of] = append(im.kept[c.of], c)
	}
	return im.writeEntries(dir, s.files[rootID])
}

func (im image) changes(f *file) []change { return slices.Concat(f.saved, im.kept[f]) }

func entriesAfter(changes []change) map[string]*file {
	entries := map[string]*file{}
	for _, c := range changes {
		entries[c.name] = c.child
	}
	return entries
}

func (im image) writeEntries(dir string, folder *file) error {
	for name, f := range entriesAfter(im.changes(folder)) {
		if f == nil || f.Mode&fs.ModeIrregular != 0 {
			continue
		}
		if err := im.write(filepath.Join(dir, name), f); err != nil {
			return err
		}
	}
	return nil
}

func (im image) write(path string, f *file) error {
	var err error
	switch {
	case f.Mode&fs.ModeSymlink != 0:
		return os.Symlink(f.target, path)
	case f.Mode.IsDir():
		if err = os.Mkdir(path, 0o700); err == nil {
			err = im.writeEntries(path, f)
		}
	case im.paths[f] != "":
		return os.Link(im.paths[f], path)
	default:
		im.paths[f] = path
		err = im.writeContent(path, f)
	}
	if err != nil {
		return err
	}
	return errors.Join(os.Chown(path, f.UID, f.GID), os.Chmod(path, f.Mode), os.Chtimes(path, f.Modified, f.Modified))
}

func (im image) writeContent(path string, f *file) error {
	out, err := os.Create(path)
	if err != nil {
		return err
	}
	for _, c := range im.changes(f) {
		if c.data == nil {
			err = out.Truncate(c.offset)
		} else {
			_, err = out.WriteAt(c.data, c.offset)
		}
		if err != nil {
			break
		}
	}
	return errors.Join(err, out.Close())
}
