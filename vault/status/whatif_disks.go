package status

import (
	"fmt"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"holdfast/ledger/custody"
)

// The kinds of parties that only a person's own store has.
const (
	diskParty    custody.Domain = "disk"
	machineParty custody.Domain = "machine"
)

// expand replaces disks and the store's machine with their nodes. Any other machine is named by its operator.
func (s ownStore) expand(m *custody.Map, parties []Party) (all []Party, err error) {
	for _, p := range parties {
		isStore := p.Kind == machineParty && (p.Name == "store" || p.Name == "this" && s.layout.Store != "")
		disks := s.disks
		switch {
		case isStore:
		case p.Kind == diskParty:
			disks = slices.DeleteFunc(slices.Clone(disks), func(d Disk) bool { return !d.isCalled(p.Name) })
		case p.Kind == machineParty && p.Name == "this":
			disks = nil
		case p.Kind == machineParty:
			all = append(all, Party{custody.Operator, p.Name})
			continue
		default:
			all = append(all, p)
			continue
		}
		if len(disks) == 0 {
			return nil, fmt.Errorf("%s: %w; %s", p, ErrNoParty, s.choices())
		}
		for _, node := range nodesOn(disks...) {
			if len(m.Of(node)) > 0 {
				all = append(all, Party{custody.Node, node.String()})
			}
		}
	}
	return all, nil
}

// disksOf returns the numbers of the disks that some parties name; nil if a party is no disk.
func (s ownStore) disksOf(parties []Party) (numbers []int) {
	for _, p := range parties {
		if p.Kind != diskParty {
			return nil
		}
		for _, d := range s.disks {
			if d.isCalled(p.Name) {
				numbers = append(numbers, d.Number)
			}
		}
	}
	return numbers
}

func (d Disk) isCalled(name string) bool {
	path, _ := filepath.Abs(name) // an empty one matches no folder
	return name == strconv.Itoa(d.Number) || slices.Contains(d.Folders, path)
}

func (s ownStore) choices() string {
	if len(s.disks) == 0 {
		return "it has no store of its own, so name an operator"
	}
	text := "there are machine=store"
	for _, d := range s.disks {
		text += ", disk=" + strings.TrimPrefix(d.Name(), "disk ")
	}
	return text
}
