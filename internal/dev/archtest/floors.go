package archtest

import (
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// library is the name of the module's root package among the floors.
const library = "(root)"

// Floors has the number of the floor on which each top-level folder stands.
type Floors map[string]int

// floorLine matches a line of the drawing: a number, and the folders of that floor.
var floorLine = regexp.MustCompile(`(?m)^ ?(\d+)  ([\w()]+(?:, [\w()]+)*)`)

// ParseFloors reads the drawing of a document.
func ParseFloors(document string) (Floors, error) {
	floors := Floors{}
	for _, line := range floorLine.FindAllStringSubmatch(document, -1) {
		number, err := strconv.Atoi(line[1])
		if err != nil {
			return nil, fmt.Errorf("read a floor: %w", err)
		}
		for folder := range strings.SplitSeq(line[2], ", ") {
			if _, isListed := floors[folder]; isListed {
				return nil, fmt.Errorf("%s stands on two floors", folder)
			}
			floors[folder] = number
		}
	}
	return floors, nil
}

// Check returns what is wrong, sorted: an import of another folder that is not on a lower floor, a folder without a
// floor, and a listed folder without packages. Fixtures and build tools may import anything.
func (f Floors) Check(module string, g Graph) []string {
	var wrong []string
	empty := maps.Clone(f)
	for pkg, imports := range g {
		own, _ := folderOf(module, pkg)
		delete(empty, own)
		if _, isListed := f[own]; !isListed {
			wrong = append(wrong, pkg+" is on no floor")
			continue
		}
		if strings.HasSuffix(pkg, "test") || strings.HasPrefix(pkg, module+"/internal/dev/") {
			continue
		}
		for _, imported := range imports {
			other, isOurs := folderOf(module, imported)
			if isOurs && other != own && f[other] >= f[own] {
				wrong = append(wrong, fmt.Sprintf("%s imports %s, which is not on a lower floor", pkg, imported))
			}
		}
	}
	for folder := range empty {
		wrong = append(wrong, "there is no package in "+folder)
	}
	slices.Sort(wrong)
	return wrong
}

// folderOf returns the top-level folder of a package, and whether it belongs to the module.
func folderOf(module, pkg string) (string, bool) {
	if pkg == module {
		return library, true
	}
	within, isOurs := strings.CutPrefix(pkg, module+"/")
	folder, _, _ := strings.Cut(within, "/")
	return folder, isOurs
}
