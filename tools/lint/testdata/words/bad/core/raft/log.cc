// FIXME: later
// TODO: no issue
// see /home/anna/notes
