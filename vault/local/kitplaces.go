package local

import (
	"fmt"
	"slices"
	"strings"
	"unicode"

	"holdfast/internal/lazy"
	"holdfast/internal/system/shell"
)

// Limits of the disks, and of the copies, that a kit names.
const maxPlaces, maxPlaceBytes = 16, 400

// placeLine is a line that names a disk or a copy: a path of any system, or the address of a bucket or of a friend.
var placeLine = lazy.Regexp(`(?m)^[ \t]*(disk|copy): +((?:/|\\\\|[A-Za-z]:\\|s3:|friend:).*?)[ \t\r]*$`)

// fitting leaves out the places that a reader could take for another field, or that would not print as they are.
func fitting(places []string) (fit []string) {
	for _, p := range places {
		isPlain := !strings.Contains(p, ": ") && !strings.ContainsFunc(p, func(r rune) bool { return !unicode.IsPrint(r) })
		if isPlain && len(p) <= maxPlaceBytes && len(fit) < maxPlaces && !slices.Contains(fit, p) {
			fit = append(fit, p)
		}
	}
	return fit
}

func (k *Kit) readPlaces(text string) {
	found := map[string][]string{}
	for _, m := range placeLine().FindAllStringSubmatch(text, -1) {
		found[m[1]] = append(found[m[1]], m[2])
	}
	k.Disks, k.Copies = fitting(found["disk"]), fitting(found["copy"])
}

func (k Kit) placeLines() string {
	var b strings.Builder
	for _, disk := range fitting(k.Disks) {
		fmt.Fprintf(&b, "disk: %s\n", disk)
	}
	for _, address := range fitting(k.Copies) {
		fmt.Fprintf(&b, "copy: %s\n", address)
	}
	if b.Len() > 0 {
		b.WriteString("\n")
	}
	return b.String()
}

// Commands returns the command lines that restore all sources into a target, with the kit in a file: one for the
// store's disks, one for the nodes unless they were all on the store's machine, and one for each copy.
func (k Kit) Commands(file, target string) (lines []string) {
	line := func(more ...string) string {
		return shell.Words(append([]string{"holdfast", "recover", "--phrase-file", file, "--target", target}, more...)...)
	}
	var disks []string
	for _, disk := range fitting(k.Disks) {
		disks = append(disks, "--store", disk)
	}
	if len(disks) > 0 {
		lines = append(lines, line(disks...))
	}
	if len(disks) == 0 || slices.ContainsFunc(k.Bootstrap, isOfOtherMachine) {
		lines = append(lines, line())
	}
	for _, address := range fitting(k.Copies) {
		lines = append(lines, line("--offsite", address))
	}
	return lines
}

func isOfOtherMachine(address string) bool {
	return !strings.HasPrefix(address, "/ip4/127.") && !strings.HasPrefix(address, "/ip6/::1/")
}

func (k Kit) instructions() string {
	text := "\nOn any machine, with this text in a file, this restores all sources:\n\n  " +
		strings.Join(k.Commands("FILE", "DIR"), "\nor\n  ") + "\n"
	if k.placeLines() != "" {
		text += "\nGive each disk where it is mounted now, and leave out a lost one.\nFor a bucket, the command asks for a key that may read it.\n"
	}
	return text
}
