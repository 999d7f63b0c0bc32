package testnet

// Outside is a place from which all nodes are dialled through one line, as from a shop.
type Outside struct{ border *border }

// Outside makes that place, once. The error wraps ErrNamespace where the system, or this
// user, cannot have one.
func (n *Network) Outside() (*Outside, error) {
	n.adding.Lock() // no node is added meanwhile
	defer n.adding.Unlock()
	if n.outside != nil {
		return n.outside, nil
	}
	b, err := newBorder()
	if err != nil {
		return nil, err
	}
	for _, d := range n.nodes() {
		addr, err := tcpAddr(d.Addr)
		if err == nil {
			err = b.passOn(addr, b.far.do, here, false)
		}
		if err != nil {
			b.close()
			return nil, err
		}
	}
	n.mu.Lock()
	defer n.mu.Unlock()
	n.outside = &Outside{b}
	return n.outside, nil
}

// Start starts a program there.
func (o *Outside) Start(start func() error) error { return o.border.far.do(start) }

// Shape changes the line, Cut cuts it without a word to either side, and Mend has what was
// held go on.
func (o *Outside) Shape(l Line) { o.border.shape(l) }
func (o *Outside) Cut()         { o.border.shut() }
func (o *Outside) Mend()        { o.border.reopen() }

// Carried returns how many bytes the line has taken to the nodes, and back.
func (o *Outside) Carried() (up, down int64) { return o.border.up.carried(), o.border.down.carried() }
