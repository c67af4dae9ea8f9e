package nemesis

import "slices"

// This file is the registry of scenes. Everything that lists scenes or takes the name of one goes through it, so a name
// that Senkei prints works in every input. A scene comes from one of three sources:
//
//   - The built-in scenes are those of protocolScenes, recoveryScenes and addressScenes, and availabilityScene. To add
//     one, append it to its list. A scene of the protocol also needs a place in the order of package hunt.
//   - Each maintenance request of a store has a few scenes; see scenesOf.
//   - Each disk call has crash points, whose names describe them in full; see [CrashScene]. They are too many to list.

var builtInScenes = slices.Concat(protocolScenes, recoveryScenes, addressScenes, []scene{availabilityScene})

// Scenes returns the built-in scenes, and then those of the maintenance requests in t. A scene is a short sequence of
// faults that protocol events trigger, such as "kill the leader, then cut off its successor". Each is returned as a
// [Mix] that repeats the scene for the whole run. Its Name is the one that runs store, such as "diaspora". [FindMix] and
// [Script] also accept the name that Senkei prints, such as "isolate-all".
func (t Table) Scenes() []Mix {
	var all []Mix
	for _, s := range t.scenes() {
		all = append(all, s.mix())
	}
	return all
}

// FindScene returns the scene with the given name, printed or stored. That is one of [Table.Scenes], or a [CrashScene].
func (t Table) FindScene(name string) (Mix, bool) {
	s, ok := t.findScene(name)
	if !ok {
		return Mix{}, false
	}
	return s.mix(), true
}

// SceneName returns the name that Senkei prints for a scene that runs store under id, such as "isolate-all" for
// "diaspora". It returns any other text unchanged.
func SceneName(id string) string {
	if s, ok := findAmong(builtInScenes, id); ok {
		return s.name
	}
	return id
}

// SceneID is the inverse of [SceneName].
func SceneID(name string) string {
	if s, ok := findAmong(builtInScenes, name); ok {
		return s.storedName()
	}
	return name
}

func (t Table) scenes() []scene {
	all := slices.Clone(builtInScenes)
	for _, k := range t {
		if _, isMaintenance := k.zero.(Maintenance); isMaintenance {
			all = append(all, scenesOf(k)...)
		}
	}
	return all
}

func (t Table) findScene(name string) (scene, bool) {
	if s, ok := findAmong(t.scenes(), name); ok {
		return s, true
	}
	return parseCrashScene(name)
}

// scenesNamed returns the scenes with these names, in the order of the names. It skips unknown names.
func (t Table) scenesNamed(names []string) []scene {
	var named []scene
	for _, name := range names {
		if s, ok := t.findScene(name); ok {
			named = append(named, s)
		}
	}
	return named
}

func findAmong(scenes []scene, name string) (scene, bool) {
	for _, s := range scenes {
		if s.name == name || s.storedName() == name {
			return s, true
		}
	}
	return scene{}, false
}

// mix returns the profile that repeats the scene for a whole run.
func (s scene) mix() Mix { return Mix{Name: s.storedName(), Summary: s.summary, scenes: []scene{s}} }
