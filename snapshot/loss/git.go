package loss

import (
	"fmt"
	"path"
	"slices"
	"strings"

	"holdfast/internal/lazy"
)

// This file holds what git removes in ordinary work.

// mostGitSigns limits the packs and branches that a Tracker remembers. Further ones excuse nothing.
const mostGitSigns = 4096

var (
	gitPack   = lazy.Regexp(`^(.*/|)objects/pack/pack-[0-9a-f]{40,64}\.pack$`)
	gitPacked = lazy.Regexp(`^objects/[0-9a-f]{2}/([0-9a-f]{38,62})?$|^objects/pack/pack-[0-9a-f]{40,64}\.|^refs/(heads|tags|remotes)/`)
)

// gitLook is the part of a whole Look that follows repositories. Its paths end with a slash, or are empty.
type gitLook struct {
	signs    []uint32
	packed   map[string]int64 // the size of the new packs, by git's folder
	switched []string         // the working trees that are on another branch
}

// seeGit notes a pack or a branch that the last look has not seen.
func (l *Look) seeGit(it Item) {
	g := &l.git
	switch {
	case l.Live, len(g.signs) == mostGitSigns:
	case strings.HasSuffix(it.Name, ".pack"):
		if m := gitPack().FindStringSubmatch(it.Name); m != nil && l.isNewSign(it.Name) {
			g.packed[m[1]] += it.Size
		}
	case path.Base(it.Name) == "HEAD" && path.Base(path.Dir(it.Name)) == ".git":
		if l.isNewSign(fmt.Sprint(it.Name, it.Content)) && l.folder(path.Dir(it.Name)+"/") != nil {
			g.switched = append(g.switched, strings.TrimSuffix(it.Name, ".git/HEAD"))
		}
	}
}

func (l *Look) isNewSign(text string) bool {
	sign := uint32(l.hash(text))
	l.git.signs = append(l.git.signs, sign)
	_, isKnown := slices.BinarySearch(l.Git, sign)
	return !isKnown
}

// isPacked reports whether a new pack explains that a file or a folder of git has gone.
//
// SPEC: Git's loose objects and references may go while a new pack appears in their repository.
func (g gitLook) isPacked(name string, size int64) bool {
	for dir, packed := range g.packed {
		if rest, isInside := strings.CutPrefix(name, dir); isInside && gitPacked().MatchString(rest) {
			return !strings.HasSuffix(rest, ".pack") || !IsCut(size, packed)
		}
	}
	return false
}

// isGitsDoing reports whether a folder that has gone is no news. Its files count all the same.
func (l *Look) isGitsDoing(folder string) bool {
	for _, tree := range l.git.switched {
		if strings.HasPrefix(folder, tree) {
			return true
		}
	}
	isGitsOwn := !l.Live && strings.Contains("/"+strings.TrimSuffix(folder, "/"), "/.git/")
	return isGitsOwn || l.git.isPacked(folder, 0)
}
