package member

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"holdfast/internal/ident"
	"holdfast/internal/system/linkguard"
	"holdfast/internal/wire"
	"holdfast/ledger"
)

// The newest drill report of each device is one file. The database does not know of it, so a
// program without drills opens the same folder.
//
//	drill/<device's key hex>

// KeepDrill stores a device's drill report in place of its older one. The same report again is no
// error; an older one is ledger.ErrSuperseded. It is on the disk when KeepDrill returns nil.
func (s *Store) KeepDrill(vault ident.CID, report ident.Signed) error {
	v, err := s.vault(vault)
	if err != nil {
		return err
	}
	r, err := ledger.VerifyDrillReport(report, vault)
	if err != nil {
		return err
	}
	if err := v.mayDrill(r.By); err != nil {
		return err
	}
	v.drilling.Lock()
	defer v.drilling.Unlock()
	kept, old, err := v.readDrill(v.dirs.drillPath(r.By))
	switch {
	case err != nil: // none, or a damaged one
		if err := v.roomForDrill(r.By); err != nil {
			return err
		}
	case kept.CID() == report.CID():
		return nil
	case old.Newer(r):
		return fmt.Errorf("%w: drill report %d", ledger.ErrSuperseded, old.Number)
	}
	defer v.summary.drills.Add(1)
	if err := v.dirs.writeDrill(r.By, report); err != nil {
		return fmt.Errorf("keep drill report: %w", err)
	}
	return nil
}

// Drills returns the reports that count, one of each device. A damaged file is left out; catching
// up replaces it.
func (s *Store) Drills(vault ident.CID) (list []ident.Signed, err error) {
	v, err := s.vault(vault)
	if err != nil {
		return nil, err
	}
	paths, err := v.dirs.drillFiles()
	for _, path := range paths {
		if signed, r, err := v.readDrill(path); err == nil && v.mayDrill(r.By) == nil {
			list = append(list, signed)
		}
	}
	return list, err
}

func (v *vault) mayDrill(device ident.PublicKey) error {
	g, enrolled := v.store.Grant(v.id, device) // not of a revoked device
	return ledger.MayDrill(g, enrolled, false)
}

// roomForDrill makes room for one more file, by removing those that no longer count. The caller
// holds v.drilling.
func (v *vault) roomForDrill(device ident.PublicKey) error {
	paths, err := v.dirs.drillFiles()
	if err != nil || len(paths) < ledger.MaxDrillReports {
		return err
	}
	for _, path := range paths {
		if _, r, err := v.readDrill(path); err != nil || v.mayDrill(r.By) != nil {
			return linkguard.Remove(path)
		}
	}
	return fmt.Errorf("drill report of %s: %w: %d devices have one", device, ledger.ErrTooLarge, len(paths))
}

func (v *vault) readDrill(path string) (signed ident.Signed, r ledger.DrillReport, err error) {
	p, err := readFile(path, 2*ledger.MaxSmall)
	if err == nil {
		err = wire.Decode(p, &signed)
	}
	if err == nil {
		r, err = ledger.VerifyDrillReport(signed, v.id)
	}
	if err == nil && v.dirs.drillPath(r.By) != path {
		err = fmt.Errorf("%w: it belongs to %s", ErrCorrupt, r.By)
	}
	return signed, r, err
}

func (d dirs) drills() string { return filepath.Join(d.root, "drill") }

func (d dirs) drillPath(device ident.PublicKey) string {
	return filepath.Join(d.drills(), fmt.Sprintf("%x", device[:]))
}

func (d dirs) drillFiles() (paths []string, err error) {
	files, err := os.ReadDir(d.drills())
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	for _, f := range files {
		if isHex(f.Name()) {
			paths = append(paths, filepath.Join(d.drills(), f.Name()))
		}
	}
	return paths, err
}

func (d dirs) writeDrill(device ident.PublicKey, s ident.Signed) error {
	p, err := wire.Encode(s)
	if err == nil {
		err = makeDir(d.drills())
	}
	if err != nil {
		return err
	}
	return d.write(d.drillPath(device), p)
}
