package directio

import (
	"os"
	"testing"
)

// Since Linux 6.6, tmpfs accepts O_DIRECT as FUSE does, and it is on no disk either.
func TestOnlyLocalDisksGetDirectWrites(t *testing.T) {
	file, err := os.CreateTemp("/dev/shm", "directio")
	if err != nil {
		t.Skip(err)
	}
	defer os.Remove(file.Name())
	defer file.Close()
	f := File{File: file}
	if _, err := f.Write(Buffer(minFirstWrite)); err != nil || f.direct {
		t.Errorf("direct: %v; %v", f.direct, err)
	}
}
