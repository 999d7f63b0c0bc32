package main

import (
	"flag"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/rogpeppe/go-internal/testscript"

	"holdfast/internal/dev/effort"
	"holdfast/internal/dev/race"
	"holdfast/internal/dev/seeded"
)

var replacements = flag.Int("replacements", 4, "how many replacements of a disk with uncommitted objects are drawn")

// The states of the disk that is replaced.
const (
	oldRefusesWrites = iota // its seats are made anew
	oldIsUnplugged          // it is needed, and returns
	oldIsDead               // the other disk has no fault
	oldWorks                // its seats move
	oldStates
)

const uncommittedObjects = 4

// TestReplacementKeepsAcknowledgedObjects draws a fault for each of two disks, while objects are only in the open logs.
// The replacement is killed once. It must then keep every object, or refuse if that is impossible.
func TestReplacementKeepsAcknowledgedObjects(t *testing.T) {
	effort.Slow(t)
	race.Skip(t, "starts the program many times")
	dir, seed := t.TempDir(), seeded.Seed(t)
	for i := range *replacements {
		script := drawReplacement(rand.New(rand.NewPCG(seed, uint64(i))), i%oldStates)
		if err := os.WriteFile(filepath.Join(dir, fmt.Sprint(i, ".txtar")), []byte(script), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	testscript.Run(t, scriptsIn(t, dir))
}

func drawReplacement(random *rand.Rand, old int) string {
	const replace = "holdfast store replace b new --phrase-file kit --yes"
	var script strings.Builder
	say := func(format string, args ...any) { fmt.Fprintf(&script, format+"\n", args...) }
	eachObject := func(format string) {
		for i := range uncommittedObjects {
			say(format, i)
		}
	}
	say("defer holdfast store stop\nexec holdfast setup shop --yes --no-schedule --no-notify --no-dumps --store a --store b --kit kit")
	say("! exec sh serve.sh first.out &first&\ngateway first.out\ns3 200 PUT /orders")
	eachObject("s3 200 PUT /orders/%[1]d order-%[1]d")
	say("kill -KILL first\nwait first\nexec holdfast store stop")

	// One seat of the disk that stays has a bad spot in its log, or has fallen behind.
	seat, percent := 1+2*random.IntN(2), 30+random.IntN(60)
	if old != oldIsDead {
		say("exec sh %s %d %d", []string{"rot.sh", "cut.sh"}[random.IntN(2)], seat, percent)
	}
	switch old {
	case oldRefusesWrites:
		say("exec sh break.sh")
	case oldIsDead:
		say("rm b")
	case oldIsUnplugged:
		say("mv b away\ncode 21 %s\nstderr 'newest writes'\nstderr accept-loss\n! exists new\nmv away b\nexec holdfast store stop", replace)
	}
	say("exec sh kill.sh %d %s", 1+random.IntN(2), replace)
	say("exec %s\n! exec sh leftovers.sh", replace)

	say("exec sh serve.sh again.out &again&\ngateway again.out")
	eachObject("s3 200 GET /orders/%[1]d\nstdout order-%[1]d")
	say("kill -INT again\nwait")
	return script.String() + replacementFiles
}

const replacementFiles = `
-- shop/note --
first
-- serve.sh --
exec holdfast serve s3 --json --listen 127.0.0.1:0 >$1 2>&1
-- spot.sh --
log=$(ls -S $(find a/holdfast-store/seat-$1/volume/logs -type f) | head -1)
first=$(grep -abo hfrec1 "$log" | head -1 | cut -d: -f1)
last=$(grep -abo hfrec1 "$log" | tail -1 | cut -d: -f1)
record=$(grep -abo hfrec1 "$log" | cut -d: -f1 | awk -v at=$((first + (last - first) * $2 / 100)) '$1 >= at' | head -1)
-- rot.sh --
. ./spot.sh
dd if=/dev/zero of="$log" bs=1 seek=$record count=220 conv=notrunc
-- cut.sh --
. ./spot.sh
truncate -s $record "$log"
-- break.sh --
for volume in b/holdfast-store/seat-*/volume; do
	rm -r "$volume/tmp" && touch "$volume/tmp" || exit 1
done
-- kill.sh --
# Kills the command when it begins with its first or second seat.
seats=$1; shift
mkfifo said
"$@" 2>said &
grep -m $seats -E 'moving|anew' said
kill -KILL $!
wait
-- leftovers.sh --
find new/holdfast-store -maxdepth 2 -type d '(' -name 'seat-*.*' -o -name aside ')' | grep .
`
