//go:build slow

package backupflags

import (
	"fmt"
	"os"
	"testing"

	"holdfast/cmd/holdfast/cli"
)

// A pipe holds one list, whatever it is called. What is empty anyway may be named twice.
func TestSecondListOfAPipe(t *testing.T) {
	for _, names := range [][2]string{{"fd", "-"}, {"-", "fd"}, {"fd", "fd"}, {os.DevNull, os.DevNull}, {"-", os.DevNull}} {
		in, w, err := os.Pipe()
		if err != nil {
			t.Fatal(err)
		}
		fmt.Fprintln(w, "/srv/shop")
		w.Close()
		a := cli.App{In: in}
		for i, name := range names {
			if name == "fd" {
				name = fmt.Sprintf("/dev/fd/%d", in.Fd())
			}
			if _, err := ReadList(&a, Origin{}, name, PathLimits()); (err != nil) != (i == 1 && name != os.DevNull) {
				t.Errorf("%q, list %d: %v", names, i+1, err)
			}
		}
		in.Close()
	}
}
