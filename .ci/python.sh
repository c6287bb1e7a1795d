# .ci/python.sh: provides an environment of the Python that .python-version names, with modules from PyPI. prepare.sh sources it.

# Prints the name of that Python's program, such as python3.15.
current_python() {
  echo "python$(cat "$root/.python-version")"
}

# Sets LOCKSTEP_PYTHON to an environment with the modules of requirements.txt, unless the user has set it, or wants nothing installed.
set_up_python() {
  [ -z "${LOCKSTEP_PYTHON-}" ] || return 0
  if [ "${LOCKSTEP_PACKAGES-}" = none ]; then
    LOCKSTEP_PYTHON=$(command -v "$(current_python)")
  else
    install_python_modules "$root/build/venv" "$root/.ci/requirements.txt" "$root/.ci/regenerate_etcd3.py" || return
    LOCKSTEP_PYTHON=$root/build/venv/bin/python3
  fi
  export LOCKSTEP_PYTHON
}

# install_python_modules FOLDER REQUIREMENTS [SCRIPT]: makes FOLDER an environment with these modules, and then runs SCRIPT in it.
# It does nothing if FOLDER was made from the same files. The note is written last, so an interrupted installation starts again.
install_python_modules() {
  local into=$1 requirements=$2 script=${3-} wanted
  wanted=$(cat "$root/.python-version" "${@:2}")
  [ ! -x "$into/bin/python3" ] || [ "$wanted" != "$(cat "$into/installed" 2>/dev/null)" ] || return 0

  has_requirement tool:python || download_tools python || return
  echo "installing the modules of ${requirements#"$root"/} in ${into#"$root"/}/"
  rm -rf "$into"
  quietly "$into.log" "$(current_python)" -m venv "$into" || return
  quietly "$into.log" "$into/bin/python3" -m pip install --no-cache-dir --requirement "$requirements" || return
  [ -z "$script" ] || quietly "$into.log" "$into/bin/python3" "$script" || return
  echo "$wanted" >"$into/installed"
}
