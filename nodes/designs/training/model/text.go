package model

import (
	"math"
	"strings"
)

const alphabet = "abcdefghijklmnopqrstuvwxyz "

// A phrase consists of a subject and a verb. One in nine phrases is held out, and the others are the training samples.
var (
	who = strings.Fields("ant baker cat clerk cook crane dog driver farmer ferry goat hen judge king lion maid nurse otter painter " +
		"queen robin sailor tailor uncle vet weaver zebra")
	does = strings.Fields("asks bakes builds calls carries cleans climbs counts dances digs eats falls finds hides jumps knits laughs " +
		"listens naps paints reads runs sings sits swims waits walks")
)

const (
	Samples  = 648               // the number of samples in an epoch
	PerStep  = 12                // the number of samples in a step
	PerEpoch = Samples / PerStep // the number of steps in an epoch
)

// A Text is a sequence of training examples. Next[i] is a letter to predict, and Seen[i] holds the letters that precede
// it.
type Text struct {
	Seen [][Seen]uint8
	Next []uint8
}

// Sample returns the number of the k-th sample of a step. Steps count from 1. Each epoch uses every sample once, in an
// order that depends on the seed and the epoch.
func Sample(seed uint64, step, k int) int {
	epoch, at := (step-1)/PerEpoch, (step-1)%PerEpoch*PerStep+k
	h := mix(mix(seed) + uint64(epoch))
	factor := 6*int(h%97) + 1 + 4*int(h>>32%2) // coprime to Samples, so the order is a permutation
	return (at*factor + int(h>>40%Samples)) % Samples
}

// Phrase returns the text of a sample.
func Phrase(sample int) string {
	i, j := sample/24, sample%24
	return phrase(i, j+(j+i%9)/8) // skips the held-out phrases, whose two indexes add up to 8 modulo 9
}

func phrase(i, j int) string { return who[i] + " " + does[j] + " " }

// shown holds the Text of every sample.
var shown = func() (all [Samples]Text) {
	for i := range all {
		all[i] = NewText(Phrase(i))
	}
	return all
}()

// Shown returns the Text of a sample. The caller must not modify it.
func Shown(sample int) *Text { return &shown[sample] }

// Unseen returns the held-out phrases, which no training step uses.
func Unseen() (all []Text) {
	for i := range who {
		for j := 8 - i%9; j < len(does); j += 9 {
			all = append(all, NewText(phrase(i, j)))
		}
	}
	return all
}

// NewText converts a string to a Text. Any character other than a to z counts as a space.
func NewText(text string) (t Text) {
	var seen [Seen]uint8
	for i := range seen {
		seen[i] = Letters - 1
	}
	for _, r := range text {
		c := uint8(Letters - 1)
		if r >= 'a' && r <= 'z' {
			c = uint8(r - 'a')
		}
		t.Seen, t.Next = append(t.Seen, seen), append(t.Next, c)
		copy(seen[:], seen[1:])
		seen[Seen-1] = c
	}
	return t
}

// Frequencies returns the loss on the held-out phrases of a baseline that predicts letters only by their frequency in
// the samples.
func Frequencies() float64 {
	var count [Letters]float64
	all := 0.0
	for i := range shown {
		for _, c := range shown[i].Next {
			count[c]++
			all++
		}
	}
	loss, letters := 0.0, 0.0
	for _, t := range Unseen() {
		for _, c := range t.Next {
			loss -= math.Log(count[c] / all)
			letters++
		}
	}
	return loss / letters
}
