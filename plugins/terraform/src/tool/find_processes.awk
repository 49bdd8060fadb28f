# Prints the ids of some processes of one call. Each input line is: ID PARENT GROUP STATE ARGUMENTS.
#
# The environment has the id of the SUPERVISOR, the PROGRAM that it runs, and a MARK in its arguments.
# WANTED is one of:
#   tool        the innermost program that has the mark, and its descendants
#   orphans     the processes of the group whose parent has ended
#   lost-tools  the orphans that have the mark, except for subshells of the wrapper

function is_below(id, ancestor,    steps) {
  for (steps = 0; steps < 100 && id != ancestor && (id in parent); steps++)
    id = parent[id]
  return id == ancestor
}

# A process with the arguments of its parent has only forked.
function is_marked(id) {
  if (!index(arguments[id], ENVIRON["MARK"]) || id == supervisor)
    return 0
  return !(parent[id] in arguments) || arguments[id] != arguments[parent[id]]
}

function is_wrapper(id,    other) {
  for (other in marked)
    if (other != id && is_below(other, id))
      return 1
  return 0
}

BEGIN {
  supervisor = ENVIRON["SUPERVISOR"]
  wanted = ENVIRON["WANTED"]
}

$4 !~ /^Z/ {
  parent[$1] = $2
  group[$1] = $3
  id = $1
  sub(/^ *[^ ]+ +[^ ]+ +[^ ]+ +[^ ]+ +/, "")
  arguments[id] = $0
}

END {
  for (id in parent) {
    is_descendant = is_below(id, supervisor)
    is_orphan = !is_descendant && group[id] == supervisor
    if ((is_descendant || is_orphan) && is_marked(id))
      marked[id] = 1
    is_lost_tool = is_orphan && (id in marked) && !index(arguments[id], ENVIRON["PROGRAM"] " ")
    if ((wanted == "orphans" && is_orphan) || (wanted == "lost-tools" && is_lost_tool))
      print id
  }
  if (wanted == "tool")
    for (tool in marked)
      if (!is_wrapper(tool))
        for (id in parent)
          if (is_below(id, tool) && group[id] == group[tool])
            print id
}
