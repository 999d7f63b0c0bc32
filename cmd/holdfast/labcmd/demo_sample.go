package labcmd

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
)

// writeSample makes a year of a shop's files, about 25 MiB: a table of sales for each day, which
// compresses well, and a photo for each month, which does not.
func writeSample(dir string) error {
	noise := rand.NewChaCha8([32]byte{})
	random, photo := rand.New(noise), make([]byte, 3<<19)
	for month := 1; month <= 12; month++ {
		folder := filepath.Join(dir, fmt.Sprintf("month-%02d", month))
		noise.Read(photo)
		if err := errors.Join(os.MkdirAll(folder, 0o755), os.WriteFile(filepath.Join(folder, "window.raw"), photo, 0o644)); err != nil {
			return err
		}
		for day := 1; day <= 28; day++ {
			if err := os.WriteFile(filepath.Join(folder, fmt.Sprintf("sales-%02d.csv", day)), salesTable(random), 0o644); err != nil {
				return err
			}
		}
	}
	return nil
}

func salesTable(random *rand.Rand) []byte {
	table := []byte("receipt,article,count,price\n")
	for receipt := range 1000 {
		table = fmt.Appendf(table, "%d,article-%d,%d,%d.90\n", receipt, random.IntN(200), 1+random.IntN(5), random.IntN(40))
	}
	return table
}
