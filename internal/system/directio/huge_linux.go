package directio

import (
	"unsafe"

	"golang.org/x/sys/unix"
)

// hugeBuffer is Buffer in huge pages, where the system has them. A disk takes only so many separate
// pieces of memory in one request, so small pages split a long write into many.
func hugeBuffer(size int) (p []byte, free func()) {
	all, err := unix.Mmap(-1, 0, size+LongSize, unix.PROT_READ|unix.PROT_WRITE, unix.MAP_PRIVATE|unix.MAP_ANONYMOUS)
	if err != nil {
		return Buffer(size), func() {}
	}
	skip := -uintptr(unsafe.Pointer(unsafe.SliceData(all))) % LongSize // not every kernel aligns a mapping
	p = all[skip:][:size:size]
	_ = unix.Madvise(p, unix.MADV_HUGEPAGE) // small pages work too
	return p, func() { _ = unix.Munmap(all) }
}
