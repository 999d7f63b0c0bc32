package pack

import (
	"bytes"
	"cmp"
	"compress/zlib"
	"fmt"
	"slices"
	"unicode/utf8"
)

// File is a ledger file that is to be packed.
type File struct {
	Name    Name
	Content []byte
}

// Encode returns the pack of some files, which have different names.
func Encode(files []File) ([]byte, error) {
	if len(files) > MaxFiles {
		return nil, fmt.Errorf("encode pack: %d files of at most %d", len(files), MaxFiles)
	}
	dictionary := dictionaryOf(files)
	h := head{dictionary: compressor(nil)(dictionary)}
	compress := compressor(dictionary)
	var streams []byte
	for _, f := range files {
		if !f.Name.Folder.valid() || len(f.Content) > MaxFile {
			return nil, fmt.Errorf("encode pack: %s of %d bytes cannot be packed", f.Name, len(f.Content))
		}
		stream := compress(f.Content)
		h.rows = append(h.rows, row{f.Name, uint32(len(f.Content)), uint32(len(stream))})
		streams = append(streams, stream...)
	}
	return h.around(streams), nil
}

// around returns a pack with this head.
func (h head) around(streams []byte) []byte {
	p := h.encode()
	return slices.Concat(p, streams, p)
}

// dictionaryOf joins a file of median size from each folder. Most of an entry is what the others have too:
// field names, keys, and the certificates of its holders. Entries come last, where zlib reaches them best.
func dictionaryOf(files []File) (dictionary []byte) {
	for _, folder := range slices.Backward(Folders()) {
		of := slices.DeleteFunc(slices.Clone(files), func(f File) bool { return f.Name.Folder != folder })
		slices.SortStableFunc(of, func(a, b File) int { return cmp.Compare(len(a.Content), len(b.Content)) })
		if len(of) > 0 {
			dictionary = append(dictionary, of[len(of)/2].Content...)
		}
	}
	return dictionary[max(0, len(dictionary)-maxDictionary):]
}

// compressor returns a function that makes zlib streams. Writing to memory cannot fail.
func compressor(dictionary []byte) func([]byte) []byte {
	w, _ := zlib.NewWriterLevelDict(nil, zlib.BestCompression, dictionary)
	return func(p []byte) []byte {
		var out bytes.Buffer
		w.Reset(&out)
		for {
			from, to := longText(p)
			if from == to {
				break
			}
			w.Write(p[:from])
			w.Flush()
			w.Write(p[from:to])
			w.Flush()
			p = p[to:]
		}
		w.Write(p)
		w.Close()
		return out.Bytes()
	}
}

// longText finds the first long stretch of ASCII, such as the header of an age file; from is to if there is none.
// In a block of its own it takes six bits for a byte, and among signatures and hashes nearly eight.
func longText(p []byte) (from, to int) {
	const least = 512
	for ; from < len(p); from = to + 1 {
		for to = from; to < len(p) && p[to] < utf8.RuneSelf; to++ {
		}
		if to-from >= least {
			return from, to
		}
	}
	return 0, 0
}
