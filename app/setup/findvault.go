package setup

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"path/filepath"

	"holdfast/ledger"
	"holdfast/vault/local"
	"holdfast/vault/oldvault"
)

// gatewayVault is the name of the vault that serve s3 --store makes.
const gatewayVault = "store"

// Selection is how a command chooses among the machine's vaults.
type Selection struct {
	Flag   string // the value of --vault
	Ref    string // that, or else what the environment names
	Moving bool   // a move that this run has begun has yet to switch
}

// FindVault derives from what exists how the machine comes to its vault, and which jobs it has for it. It changes nothing
// on the machine. It drops Words if they open the vault before a move.
func (p *Plan) FindVault(ctx context.Context, sel Selection, o local.Options) error {
	names, err := p.Home.Names()
	switch {
	case err != nil:
	case p.GivesUp():
		p.Start = StartNew
	case len(names) > 0:
		err = p.useProfile(names, sel)
	case p.Words != nil:
		p.Start, p.Name = StartKit, cmp.Or(p.Name, p.Words.Name)
	case p.Written.Kit != nil:
		err = p.useUnfinished(ctx, o)
	default:
		p.Start = StartNew
	}
	if err != nil {
		return err
	}
	if p.StartOver && p.Start == StartNew {
		p.nameSuccessor(sel)
	}
	p.Name = cmp.Or(p.Name, sel.Ref, NameAfter(cmp.Or(cmp.Or(p.Sources.Paths...), gatewayVault), p.Home.Taken))
	if err := local.CheckName(p.Name); err != nil {
		return refuse(BadName, err)
	}
	if p.StartOver {
		p.KitFile = cmp.Or(p.KitFile, NewKitFile(p.Home, p.Name))
	}
	p.KitFile = cmp.Or(p.KitFile, filepath.Join(KitDir(p.Home), p.Name+"-kit.txt"))
	return p.FindJobs()
}

func (p *Plan) useProfile(names []string, sel Selection) error {
	name, err := p.Home.Find(cmp.Or(sel.Flag, p.Name, sel.Ref))
	if errors.Is(err, local.ErrNoVault) {
		return refuse(SecondVault, fmt.Errorf("%w: it is called %s", ErrSecondVault, names[0]))
	}
	if err != nil {
		return err
	}
	profile, err := p.Home.Load(name)
	if err != nil {
		return err
	}
	first, err := profile.FirstCharter()
	if err != nil {
		return err
	}
	if p.Words != nil && isOldKit(p.Home, *p.Words, profile) {
		p.FormerKit, p.Phrase, p.Words = p.Phrase, "", nil
	}
	if k := p.Words; k != nil {
		namesOther := k.Vault.Defined() && k.Vault != profile.Vault
		hasOtherWords := k.Entropy.OwnerKey().Public() != first.Owner
		if hasOtherWords || namesOther {
			return refuse(OtherKit, fmt.Errorf("this is not the kit of vault %s", name))
		}
	}
	g, err := ledger.ReadGrant(profile.Grant)
	p.Start, p.Name = StartExisting, name
	if err != nil {
		return err
	}
	if takesBackups := g.Rights.CanAppend() || sel.Moving; takesBackups {
		return nil
	}
	p.Start, p.WasReader = StartKit, true
	if p.Words == nil {
		return refuse(OnlyReads, fmt.Errorf("this machine may only read vault %s, as after a recovery", name))
	}
	return nil
}

// isOldKit reports whether a kit is that of the vault which a move has replaced by another. Setup is then repeated as it was typed.
func isOldKit(h local.Home, k local.Kit, now local.Profile) bool {
	m, found := oldvault.Finished(h, k.Vault)
	return found && m.KitShown && m.New == now.Vault
}

func (p *Plan) useUnfinished(ctx context.Context, o local.Options) (err error) {
	var found bool
	if p.First, found, err = FindCharter(ctx, *p.Written.Kit, p.Addrs, o); err != nil {
		return refuse(Unfinished, err)
	}
	p.Start = StartNew
	if found {
		p.Start, p.Words, p.Name = StartUnfinished, p.Written.Kit, p.Written.Kit.Name
	}
	return nil
}

// nameSuccessor gives the new vault the name that the jobs know.
func (p *Plan) nameSuccessor(sel Selection) {
	old, _ := p.Home.Find(sel.Ref) // with several vaults, --name or --vault chooses
	if last, found := LastPredecessor(p.Home); found && !p.GivesUp() {
		old = last.Name
	}
	p.Name = cmp.Or(p.Name, old)
}

// CheckRestored keeps an empty snapshot from becoming the newest of a vault whose files are not restored yet.
func (p *Plan) CheckRestored() error {
	if p.Start != StartKit {
		return nil
	}
	if path := p.Sources.FirstEmpty(); path != "" {
		return refuse(NotRestored, fmt.Errorf("%s holds no data, and a snapshot without it would become the vault's newest", path))
	}
	return nil
}
