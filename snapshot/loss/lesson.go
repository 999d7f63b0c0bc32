package loss

import (
	"maps"
	"slices"
	"time"
)

// This file holds what follows from accepting a loss. Data goes routinely only in the folders that an accepted loss was about.

const (
	mostLessons = 32 // of one place
	mostTaught  = 16 // folders, by one loss
)

// Lesson is the age up to which a person has said that data goes routinely in one folder.
type Lesson struct {
	Folder string        `cbor:"f"` // the ID of a home
	Age    time.Duration `cbor:"a"`
}

// Lessons are those of one place, oldest first.
type Lessons []Lesson

// With returns the lessons after a loss was accepted. The oldest make room.
func (all Lessons) With(c Change) Lessons {
	if c.Routine() == 0 {
		return all
	}
	all = slices.Clone(all)
	for _, folder := range c.folders() {
		next := Lesson{folder, c.Routine()}
		if i := slices.IndexFunc(all, func(l Lesson) bool { return l.Folder == folder }); i >= 0 {
			next.Age = max(next.Age, all[i].Age)
			all = slices.Delete(all, i, i+1)
		}
		all = append(all, next)
	}
	return all[max(0, len(all)-mostLessons):]
}

// Longest returns the highest age of any folder.
func (all Lessons) Longest() (age time.Duration) {
	for _, l := range all {
		age = max(age, l.Age)
	}
	return age
}

// routineIn returns the age up to which data goes routinely in a home.
func (all Lessons) routineIn(h home) (age time.Duration) {
	if len(all) == 0 {
		return 0
	}
	for depth := range h.depth() + 1 {
		above := h.upTo(depth).id()
		if i := slices.IndexFunc(all, func(l Lesson) bool { return l.Folder == above }); i >= 0 {
			age = max(age, all[i].Age)
		}
	}
	return age
}

// Routine returns the age up to which data goes routinely in the loss's folders if it is accepted; 0 if it teaches nothing.
func (c Change) Routine() time.Duration {
	if len(c.Folders) < homeDigits {
		return 0
	}
	return min(max(c.Teaches, 0), Old)
}

func (c Change) folders() (all []string) {
	for rest := c.Folders; len(rest) >= homeDigits && len(all) < mostTaught; rest = rest[homeDigits:] {
		all = append(all, rest[:homeDigits])
	}
	return all
}

// addFolders takes in those of a later part of the same loss.
func (c *Change) addFolders(later Change) {
	for _, folder := range later.folders() {
		if own := c.folders(); len(own) < mostTaught && !slices.Contains(own, folder) {
			c.Folders += folder
		}
	}
}

// lesson returns Change.Teaches and Change.Folders for a loss.
// Settled data that is older than all that was lost, or lies in other top folders, is spared from every lesson.
func (l *Look) lesson(lost []*member) (teaches time.Duration, folders string) {
	recent := where(lost, func(m *member) bool { return m.age() < Old })
	if 2*len(recent) <= len(lost) {
		return 0, ""
	}
	var oldest time.Duration
	hit := map[home]bool{}
	for _, m := range recent {
		oldest = max(oldest, m.age())
		hit[m.Home.upTo(1)] = true
	}
	for _, m := range l.in(present) {
		isOlder := span(m.Written, l.now) > oldest+oldest/8
		m.Spared = l.hasSettledName(m) && (!hit[m.Home.upTo(1)] || isOlder)
	}
	known := where(recent, func(m *member) bool { return m.Home != home{} }) // a stored member may have no home
	search := subjectSearch{loss: sum(recent)}
	search.in(home{}, known, where(l.in(present), l.hasSettledContent))
	for _, h := range search.found[:min(len(search.found), mostTaught)] {
		folders += h.id()
	}
	if oldest < trialTime {
		return day, folders
	}
	return Old, folders
}

// subjectSearch finds the folders that a loss was about. Other folders may have lost a little meanwhile, by ordinary work.
type subjectSearch struct {
	loss  amount
	found []home
}

// in searches one folder, deepest first, and returns what it has lost outside the folders that were found.
//
// SPEC: A loss is about a folder that has lost most of its data, if that is an eighth of the loss or lies beside another such folder.
func (s *subjectSearch) in(folder home, lost, staying []*member) (rest []*member) {
	lostIn, stayingIn := bySubfolder(folder, lost), bySubfolder(folder, staying)
	subfolders, known := slices.SortedFunc(maps.Keys(lostIn), home.compare), len(s.found)
	if len(subfolders) == 0 {
		rest = lost
	}
	for _, sub := range subfolders {
		lostIn[sub] = s.in(sub, lostIn[sub], stayingIn[sub])
		rest = append(rest, lostIn[sub]...)
	}
	share := s.shareOf(rest)
	if share >= suddenShare && isMost(rest, staying) || share > 0.5 && s.isSpread(lostIn, stayingIn) {
		s.found = append(s.found, folder)
		return nil
	}
	if len(s.found) > known {
		for _, sub := range subfolders {
			if isMost(lostIn[sub], stayingIn[sub]) {
				s.found = append(s.found, sub)
			}
		}
	}
	return rest
}

func isMost(lost, staying []*member) bool { return sum(lost).items > sum(staying).items }

// isSpread is true of a folder without subfolders.
//
// SPEC: It is also about a folder with over half of the loss, if most of its subfolders have each lost an eighth.
func (s *subjectSearch) isSpread(lostIn, stayingIn map[home][]*member) bool {
	hit, all := 0, len(stayingIn)
	for sub, lost := range lostIn {
		if s.shareOf(lost) > 0.5 { // the search has found that this one is not spread
			return false
		}
		if byNumber, bySize := sum(lost).shareOf(sum(lost, stayingIn[sub])); max(byNumber, bySize) >= suddenShare {
			hit++
		}
		if len(lost) > 0 && len(stayingIn[sub]) == 0 {
			all++
		}
	}
	return len(lostIn) == 0 || 2*hit > all
}

func (s *subjectSearch) shareOf(some []*member) float64 {
	byNumber, bySize := sum(some).shareOf(s.loss)
	return max(byNumber, bySize)
}

// bySubfolder is empty for a folder that has no deeper homes.
func bySubfolder(folder home, members []*member) map[home][]*member {
	groups := map[home][]*member{}
	for _, m := range members {
		if m.Home.depth() > folder.depth() {
			sub := m.Home.upTo(folder.depth() + 1)
			groups[sub] = append(groups[sub], m)
		}
	}
	return groups
}
