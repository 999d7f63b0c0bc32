//go:build slow

package nights

import (
	"fmt"
	"io"
	"math/rand/v2"
	"strings"
)

// This file writes a shop's days as SQL that all three databases take.

const (
	products, customers = 5000, 20_000
	salesPerDay         = 200
)

const schema = `create table products(id integer primary key, stock integer, about text);
create table customers(id integer primary key, mail text, address text, points integer);
create table orders(id integer primary key, made text, customer integer);
create table items(id integer primary key, ord integer, product integer, number integer, label text);
create table payments(id varchar(36) primary key, ord integer, amount integer, made text);
`

// indexes are only for SQLite. A dump does not have their content.
const indexes = `create index a on orders(customer); create index b on orders(made); create index c on items(ord);
create index d on items(product); create index e on customers(mail); create index f on payments(ord);
`

// sales numbers a shop's orders and items.
type sales struct {
	random        *rand.Rand
	orders, items int
}

// rows gathers the rows of one table into long statements.
type rows struct {
	to     io.Writer
	table  string
	values []string
}

func (r *rows) add(format string, args ...any) {
	if r.values = append(r.values, fmt.Sprintf("("+format+")", args...)); len(r.values) == 2000 {
		r.flush()
	}
}

func (r *rows) flush() {
	if len(r.values) > 0 {
		fmt.Fprintf(r.to, "insert into %s values %s;\n", r.table, strings.Join(r.values, ","))
	}
	r.values = r.values[:0]
}

func (s *sales) text(n int) string {
	p := make([]byte, n)
	for i := range p {
		p[i] = "etaoinshrdlu "[s.random.IntN(13)]
	}
	return string(p)
}

// open writes the shop as it is after so many sales.
func (s *sales) open(w io.Writer, past int) {
	goods, people := &rows{to: w, table: "products"}, &rows{to: w, table: "customers"}
	for id := range products {
		goods.add("%d,1000,'%s'", id, s.text(180))
	}
	for id := range customers {
		people.add("%d,'%s','%s',200", id, s.text(25), s.text(55))
	}
	goods.flush()
	people.flush()
	s.sell(w, io.Discard, past)
}

// sell writes new rows to one writer, and the changes of stocks and customers to another.
func (s *sales) sell(inserts, updates io.Writer, count int) {
	orders, items, payments := &rows{to: inserts, table: "orders"}, &rows{to: inserts, table: "items"}, &rows{to: inserts, table: "payments"}
	for r := s.random; count > 0; count, s.orders = count-1, s.orders+1 {
		made, customer := fmt.Sprintf("second %012d", s.orders*432+r.IntN(400)), "null"
		if r.Float64() < 0.4 {
			customer = fmt.Sprint(r.IntN(customers))
			fmt.Fprintf(updates, "update customers set points = points + 1 where id = %s;\n", customer)
		}
		orders.add("%d,'%s',%s", s.orders, made, customer)
		payments.add("'0000%016x%016x',%d,%d,'%s'", r.Uint64(), r.Uint64(), s.orders, r.IntN(20_000), made)
		for range 1 + r.IntN(5) {
			popular := r.Float64()
			product := int(products*popular*popular*popular) * 7919 % products
			s.items++
			items.add("%d,%d,%d,%d,'the article number %d'", s.items, s.orders, product, 1+r.IntN(4), product)
			fmt.Fprintf(updates, "update products set stock = stock - 1 where id = %d;\n", product)
		}
	}
	orders.flush()
	items.flush()
	payments.flush()
}
