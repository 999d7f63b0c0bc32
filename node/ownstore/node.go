package ownstore

import (
	"context"
	"path/filepath"
	"time"

	"holdfast/internal/system/linkguard"
	"holdfast/node/identity"
	"holdfast/node/nodeconfig"
	"holdfast/store/seats"
)

// serialsPerChange leaves room for the certificates that a lost folder may have had beyond its first.
const serialsPerChange = 1000

// makeNode makes a seat's node in an empty place: with its lasting keys, a new vote key and an empty volume.
func (s Store) makeNode(l seats.Layout, seat seats.Seat) error {
	dir := l.NodeDir(seat)
	if err := nodeKey(seat).copy(seats.HomeDir(s.Home), filepath.Join(dir, identity.NodeKeyName)); err != nil {
		return err
	}
	config, err := s.configOf(l, seat, nodeconfig.Config{
		Network: l.Network(), Capacity: capacityOf(l.FolderOf(seat)), Admin: nodeconfig.DefaultAdmin,
	})
	if err == nil {
		err = identity.Prepare(dir, config, s.now)
	}
	if err == nil {
		err = noteGiven(dir, nodeconfig.MainVolume, config.Capacity)
	}
	if err != nil {
		return err
	}
	return s.certify(l, seat)
}

// certify gives a seat a certificate for its present zone, which is newer than any that it has had.
func (s Store) certify(l seats.Layout, seat seats.Seat) error {
	dir := l.NodeDir(seat)
	operator, err := s.key(operatorKey(seat))
	if err != nil {
		return err
	}
	request, _, err := identity.Request(dir, s.now)
	if err != nil {
		return err
	}
	request.Serial = max(request.Serial, l.Generation*serialsPerChange)
	_, text, err := identity.Certify(request, operator, seat.Name(), l.ZoneOf(seat).String(), s.now(), identity.LongCertificateLife)
	if err != nil {
		return err
	}
	file := filepath.Join(dir, "certificate.new")
	defer linkguard.Remove(file)
	if err := linkguard.WriteFile(file, text, 0o600); err != nil {
		return err
	}
	_, err = identity.Install(dir, file, s.now())
	return err
}

// configOf sets those keys of a seat's node.toml that follow from the layout. The others are the owner's.
func (s Store) configOf(l seats.Layout, seat seats.Seat, c nodeconfig.Config) (_ nodeconfig.Config, err error) {
	c.Zone = l.ZoneOf(seat).String()
	c.Listen = listenOf(l, seat)
	c.Router = l.Router
	if c.RepairRate <= 0 { // the owner has set no rate
		c.RepairRate = repairRateOf(l)
	}
	if c.RepairTurn == 0 || c.RepairTurn == localTurn {
		c.RepairTurn = repairTurnOf(l)
	}
	c.Volumes = volumesOf(l, c.Volumes)
	others := l
	others.Seats[seat.Number-1].Retired = true
	c.Bootstrap, err = s.Addrs(others)
	return c, err
}

// repairRateOf lifts the usual limit while no repair can cross a line.
func repairRateOf(l seats.Layout) int64 {
	const usual, unlimited = 0, -1
	if l.Listen == "" {
		return unlimited
	}
	return usual
}

// localTurn is how long a seat leaves a repair to another one. A remade seat may be first in line, and not act yet.
const localTurn = nodeconfig.Duration(10 * time.Second)

// repairTurnOf shortens the usual wait while all stewards are on this machine.
func repairTurnOf(l seats.Layout) nodeconfig.Duration {
	if l.Listen == "" {
		return localTurn
	}
	return 0
}

// configure brings a stopped seat's files up to date with the layout. It writes only what differs, so a seat on a
// full disk still starts.
func (s Store) configure(ctx context.Context, l seats.Layout, seat seats.Seat) error {
	dir, f := l.NodeDir(seat), l.FolderOf(seat)
	if own, err := seats.ReadFile(f.Dir()); err != nil || own.Generation < l.Generation {
		_ = writeLayout(l, f) // the next start tries again
	}
	before, err := nodeconfig.ReadConfig(dir)
	if err != nil {
		return err
	}
	config, err := s.configOf(l, seat, before)
	if err == nil && len(nodeconfig.ChangedKeys(config, before, before)) > 0 {
		err = nodeconfig.WriteConfig(dir, config)
	}
	if err != nil {
		return err
	}
	return attachVolumes(ctx, l, seat, config)
}
