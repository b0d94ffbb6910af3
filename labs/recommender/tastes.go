package recommender

import (
	"fmt"
	"math/rand/v2"

	r "faultlab/nodes/recommender"
)

const (
	people = 600
	themes = 8
)

// Tastes are what decides who clicks what. Nodes never learn them but by clicks.
type tastes struct {
	theme  [r.Items]int     // of each item
	appeal [r.Items]float64 // of each item to those who like its theme
	likes  [people][themes]bool
}

// newTastes returns the same people each time, for the workload and for who judges it.
func newTastes() *tastes {
	t, g := &tastes{}, rand.New(rand.NewPCG(1, 5))
	for place, item := range g.Perm(r.Items) {
		t.theme[item] = place % themes
		t.appeal[item] = 0.25 + float64(0.35*g.Float64()) // the conversion keeps arm64 from fusing the two operations
	}
	for i := range t.likes {
		for _, theme := range g.Perm(themes)[:2] {
			t.likes[i][theme] = true
		}
	}
	return t
}

// chance is how probable it is that somebody clicks an item that is shown.
func (t *tastes) chance(person, item int) float64 {
	if person >= 0 && person < people && t.likes[person][t.theme[item]] {
		return t.appeal[item]
	}
	return 0.03
}

// model is one that knows the themes: who clicked items of some gets others of them.
func (t *tastes) model() r.Model {
	m := make(r.Model, r.Items*r.Width+r.Items+r.Steps)
	for item, theme := range t.theme {
		m[item*r.Width+theme] = 1.8
		m[r.Items*r.Width+item] = -3 + float64(3*t.appeal[item])
	}
	for step := range r.Steps {
		m[r.Items*r.Width+r.Items+step] = 0.2 * float64(step) // for those of whom nothing is known
	}
	return m
}

// worse is a model that is sure of what is wrong.
func worse() r.Model {
	m := make(r.Model, r.Items*r.Width+r.Items+r.Steps)
	for item := range r.Items {
		m[r.Items*r.Width+item] = 4
	}
	return m
}

func name(person int) string { return fmt.Sprintf("%c/u%d", 'A'+person%3, person) }

func number(user string) (person int) {
	fmt.Sscanf(user[2:], "u%d", &person)
	return person
}
