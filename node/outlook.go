package node

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"time"

	"holdfast/internal/fan"
	"holdfast/internal/ident"
	"holdfast/node/backupwatch"
	"holdfast/node/volume"
	"holdfast/p2p"
	"holdfast/p2p/networkrpc"
)

// This file holds what the node adds to network status. It is gathered only when a person asks.

const outlookPath = "/outlook"

// othersWait is how long the other nodes may take to report on backups.
const othersWait = 3 * time.Second

// Outlook is what a node knows of its network.
type Outlook struct {
	// Backups has other members' judgement where this node is no member. In an open network all vaults are unclaimed.
	Backups *backupwatch.Report `json:"backups,omitempty"`
	// Partners are listed only in an open network.
	Partners []Partner `json:"partners,omitempty"`
}

// Partner is a node that shares a vault with this one, or this one itself.
type Partner struct {
	Node      ident.PublicKey `json:"node"`
	Operator  ident.PublicKey `json:"operator"`
	Name      string          `json:"name"`
	AwayUntil time.Time       `json:"away_until,omitzero"`
}

// AskOutlook asks the node that runs in dir. One of release 1.6 or earlier answers with ErrNotReady.
func AskOutlook(ctx context.Context, dir string) (o Outlook, _ error) {
	p, err := adminGet(ctx, dir, outlookPath)
	if err != nil {
		return o, err
	}
	if err := json.Unmarshal(p, &o); err != nil {
		return o, fmt.Errorf("read outlook: %w", err)
	}
	return o, nil
}

func (n *Node) serveOutlook(w http.ResponseWriter, r *http.Request) {
	w.Header().Set("Content-Type", "application/json")
	if err := json.NewEncoder(w).Encode(n.outlook(r.Context())); err != nil {
		n.log.Debug("outlook not sent", "error", err)
	}
}

func (n *Node) outlook(ctx context.Context) Outlook {
	s := n.Status(ctx)
	if n.keeper == nil {
		return n.openOutlook(ctx, s)
	}
	if s.Backups.HasElsewhere() {
		s.Backups.Borrow(n.askOthersForBackups(ctx))
	}
	return Outlook{Backups: s.Backups}
}

// askOthersForBackups returns what the other nodes say of each participant, by its fingerprint.
func (n *Node) askOthersForBackups(ctx context.Context) map[string][]backupwatch.Judgement {
	ctx, cancel := context.WithTimeout(ctx, othersWait)
	defer cancel()
	others := slices.DeleteFunc(n.keeper.List().Nodes(), func(node ident.PublicKey) bool { return node == n.keys.Cert.Node })
	answers := fan.Map(others, 4*networkrpc.AtOnce, func(node ident.PublicKey) []networkrpc.Backups {
		said, _ := networkrpc.Over(n.host).Backups(ctx, node) // the others do without it
		return said
	})
	all := map[string][]backupwatch.Judgement{}
	for _, said := range answers {
		once := map[ident.PublicKey]bool{}
		for _, b := range said {
			if !once[b.Participant] {
				all[b.Participant.Short()] = append(all[b.Participant.Short()], backupwatch.Judgement(b))
			}
			once[b.Participant] = true
		}
	}
	return all
}

// judgedBackups returns this node's own judgement, for another operator's node.
func (n *Node) judgedBackups(ctx context.Context) (all []networkrpc.Backups) {
	judged := n.Status(ctx).Backups.Lend(n.keeper.List())
	for _, j := range judged[:min(len(judged), networkrpc.MaxBackups)] {
		all = append(all, networkrpc.Backups(j))
	}
	return all
}

// openOutlook reads the ledgers now: without participants, the node does not watch backups.
func (n *Node) openOutlook(ctx context.Context, s Status) Outlook {
	own := n.keys.Cert
	partners := map[ident.PublicKey]Partner{own.Node: {Node: own.Node, Operator: own.Operator, Name: own.Name}}
	f := backupwatch.Facts{Now: n.now()}
	_ = n.volume.Use(ctx, func(p *volume.Stores) error { // a volume that is away holds nothing
		for _, v := range s.Vaults {
			id, err := ident.ParseCID(v.Vault)
			if err != nil {
				continue
			}
			if ch, err := p.Member.Charter(id); err == nil {
				v.backups, _ = backupwatch.ReadHistory(p.Member, id) // nil shows as not known
				for _, m := range ch.Members {
					partners[m.Node] = Partner{Node: m.Node, Operator: m.Operator, Name: m.Name}
				}
			}
			f.Unclaimed = append(f.Unclaimed, n.storedVault(p, id, v))
		}
		holders := p.Board.Nodes()
		for _, known := range n.host.Known() {
			if c := known.Certificate; slices.Contains(holders, c.Node) {
				partners[c.Node] = Partner{Node: c.Node, Operator: c.Operator, Name: c.Name}
			}
		}
		return nil
	})
	report, _ := backupwatch.Judge(f, nil)
	o, away := Outlook{Backups: &report}, n.absences(ctx)
	for _, node := range slices.SortedFunc(maps.Keys(partners), ident.PublicKey.Compare) {
		partner := partners[node]
		partner.AwayUntil = away[node]
		o.Partners = append(o.Partners, partner)
	}
	return o
}

// absences returns until when nodes have announced that they are away, this one included.
func (n *Node) absences(ctx context.Context) map[ident.PublicKey]time.Time {
	all := map[ident.PublicKey]time.Time{}
	_ = n.volume.Use(ctx, func(p *volume.Stores) error { // the audits remember over a restart
		all = p.Board.Absences()
		return nil
	})
	for _, known := range n.host.Known() {
		if known.State == p2p.Away {
			all[known.Certificate.Node] = known.Until
		} else if !known.Seen.IsZero() { // a hello is newer than an audit
			delete(all, known.Certificate.Node)
		}
	}
	_, all[n.keys.Cert.Node] = n.policy.Announced()
	now := n.now()
	maps.DeleteFunc(all, func(_ ident.PublicKey, until time.Time) bool { return !until.After(now) })
	return all
}
