package loss

import (
	"path"
	"slices"
	"strings"

	"holdfast/internal/lazy"
)

// This file holds the list of what programs refill. It has only fixed names, since an attacker could plant a marker file.
//
// SPEC: Ransomware in the other files raises the alarm as soon as it would without the refilled ones.

var (
	refilledFolders = []string{
		// Caches.
		"/.cache/", "/Library/Caches/", "/AppData/Local/Temp/", "/__pycache__/", "/.pytest_cache/", "/.mypy_cache/", "/.ruff_cache/",
		"/.npm/", "/.gradle/caches/", "/.ccache/", "/.next/", "/.nuxt/", "/CMakeFiles/", "/target/debug/", "/target/release/",
		// Installed packages.
		"/node_modules/", "/.pnpm-store/", "/site-packages/", "/.venv/", "/.tox/", "/go/pkg/mod/", "/.cargo/registry/", "/.m2/repository/",
		// The trash.
		"/Trash/files/", "/Trash/info/", "/.Trash/", "/.Trashes/", "/$RECYCLE.BIN/", "/$Recycle.Bin/",
	}
	trashOfDisk  = lazy.Regexp(`/\.Trash-\d+/`)
	compiled     = []string{".o", ".d", ".pyc", ".class"} // a compiler writes a .d beside each .o
	buildFolders = []string{"/build/", "/_build/", "/dist/", "/obj/", "/target/"}
	// A person may call a folder "build" too, so documents, photos and sources count there.
	built = strings.Split(",.a,.so,.dll,.exe,.pdb,.bin,.jar,.whl,.wasm,.js,.mjs,.map,.css,.html,.svg,.ico,.woff,.woff2", ",")
)

// IsRefilled reports whether a name within a place is of a cache, an installed package, the trash or a build.
// A name that begins with a slash is a place of its own, and so is not.
func IsRefilled(name string) bool {
	if strings.HasPrefix(name, "/") {
		return false
	}
	name = "/" + name
	liesIn := func(folder string) bool { return strings.Contains(name, folder) }
	switch ending := path.Ext(name); {
	case slices.ContainsFunc(refilledFolders, liesIn), slices.Contains(compiled, ending):
		return true
	case liesIn("/.Trash-") && trashOfDisk().MatchString(name):
		return true
	default:
		return slices.Contains(built, ending) && slices.ContainsFunc(buildFolders, liesIn)
	}
}

// isRefilled is false in buckets, whose keys are no folders of a machine.
func (p Policy) isRefilled(name string) bool { return !p.Live && IsRefilled(name) }

// forgetRefilled drops what an earlier release or other settings have followed.
func (l *Look) forgetRefilled() {
	for _, m := range l.members {
		if l.isRefilled(m.path) {
			m.State = dropped
		}
	}
	l.Folders = slices.DeleteFunc(l.Folders, func(f folder) bool { return l.isRefilled(string(f.Path)) })
}

// IsCrowded reports whether refilled files have taken the places of others in the sample, which then has to be drawn again.
func (t *Tracker) IsCrowded() bool {
	t.unpack()
	return slices.ContainsFunc(t.in(present), func(m *member) bool { return m.Chance < 1 && IsRefilled(m.path) })
}
