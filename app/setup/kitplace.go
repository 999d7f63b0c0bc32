package setup

import (
	"cmp"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"holdfast/node/ownstore"
)

// CheckOutside refuses a file with the words that any job would back up.
func (p *Plan) CheckOutside(file string) error {
	for _, j := range p.Draft.Jobs {
		if err := SourcesOfJob(j).CheckKit(file); err != nil {
			return fmt.Errorf("%w (job %s)", err, j.Name)
		}
	}
	return Sources{Paths: p.Unlisted.Paths, Exclude: slices.Concat(p.Unlisted.Exclude, p.Exclude)}.CheckKit(file)
}

// CheckNewKit takes no --exclude into account, because more papers are written beside the file.
func (p *Plan) CheckNewKit(file string) error {
	return cmp.Or(p.CheckOutside(file), p.Unlisted.CheckKit(file), p.checkApartFromStore(file), p.Written.CheckPlace(p.Home, file))
}

// checkApartFromStore refuses a place for the words on the disks that hold the data.
func (p *Plan) checkApartFromStore(file string) error {
	for _, f := range p.Own.Answering() {
		if ownstore.Holds(f.Path, file) {
			return fmt.Errorf("the kit must not lie with the data that it opens: %s is in %s", file, f.Path)
		}
	}
	return nil
}

// KitsHere lists the files that are known to have the words. The page of a given kit may have been copied with it.
func (p *Plan) KitsHere() []string {
	here := p.Written.Files()
	given := cmp.Or(p.Phrase, p.FormerKit)
	if given == "" || given == "-" {
		return here
	}
	page := strings.TrimSuffix(given, filepath.Ext(given)) + ".html"
	if _, err := os.Stat(page); err == nil {
		here = append(here, page)
	}
	return append(here, given)
}
