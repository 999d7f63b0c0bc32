package effort

import (
	"flag"
	"runtime"
	"strconv"
)

// Crowd lets at least four parallel tests run at once, unless -parallel is given. TestMain calls it in
// packages whose tests spend much of their time waiting for nodes.
func Crowd() {
	flag.Parse()
	given := false
	flag.Visit(func(f *flag.Flag) { given = given || f.Name == "test.parallel" })
	if !given {
		_ = flag.Set("test.parallel", strconv.Itoa(max(4, runtime.GOMAXPROCS(0)))) // the default serves as well
	}
}
