package mapped

import (
	"fmt"

	"holdfast/internal/system/atomicfile"
)

// OpenOrReplace opens a database whose content can be rebuilt. If it is damaged, the file is
// renamed to path+".damaged" and open is called again to create an empty one. Any other error
// leaves the file in place. Name is what errors call the database.
func OpenOrReplace[T any](path, name string, open func() (*T, error)) (*T, error) {
	db, err := Sure(Damaged, open)
	if !Damaged(err) {
		return db, err
	}
	if err := atomicfile.Rename(path, path+".damaged"); err != nil {
		return nil, fmt.Errorf("put damaged %s aside: %w", name, err)
	}
	return open()
}
