package scenes

import (
	"slices"

	"senkei/nemesis"
)

// This file is the registry of scenes. Everything that lists scenes or takes the name of one goes through it, so a name
// that Senkei prints works in every input. A scene comes from one of three sources:
//
//   - The built-in scenes are those of protocolScenes, recoveryScenes and addressScenes, and availabilityScene. To add
//     one, append it to its list. A scene of the protocol also needs a place in the order of package hunt.
//   - Each maintenance request of a store has a few scenes; see scenesOf.
//   - Each disk call has crash points, whose names describe them in full; see [CrashPoint]. They are too many to list.

var builtIn = slices.Concat(protocolScenes, recoveryScenes, addressScenes, []scene{availabilityScene})

// List returns the built-in scenes, and then those of the maintenance requests in t. A scene is a short sequence of
// faults that protocol events trigger, such as "kill the leader, then cut off its successor". Each is returned as a
// [Mix] that repeats the scene for the whole run.
func List(t nemesis.Table) []Mix {
	var all []Mix
	for _, s := range allScenes(t) {
		all = append(all, s.mix())
	}
	return all
}

// Find returns the scene with the given name or ID. That is one of [List], or a [CrashPoint].
func Find(t nemesis.Table, name string) (Mix, bool) {
	s, ok := findScene(t, name)
	if !ok {
		return Mix{}, false
	}
	return s.mix(), true
}

func allScenes(t nemesis.Table) []scene {
	all := slices.Clone(builtIn)
	for _, k := range t {
		if k.IsRequest() {
			all = append(all, scenesOf(k)...)
		}
	}
	return all
}

func findScene(t nemesis.Table, name string) (scene, bool) {
	if s, ok := findAmong(allScenes(t), Name(name)); ok {
		return s, true
	}
	return parseCrashPoint(name)
}

// scenesNamed returns the scenes with these names, in the order of the names. It skips unknown names.
func scenesNamed(t nemesis.Table, names []string) []scene {
	var named []scene
	for _, name := range names {
		if s, ok := findScene(t, name); ok {
			named = append(named, s)
		}
	}
	return named
}

func findAmong(scenes []scene, name string) (scene, bool) {
	for _, s := range scenes {
		if s.name == name {
			return s, true
		}
	}
	return scene{}, false
}

// mix returns the profile that repeats the scene for a whole run.
func (s scene) mix() Mix { return Mix{Name: s.name, Summary: s.summary, scenes: []scene{s}} }
