# .ci/python.sh: provides the Python that .python-version names, with modules from PyPI. prepare.sh sources it.

# Prints the name of that Python's program, such as python3.15.
current_python() {
  echo "python$(cat "$root/.python-version")"
}

# Sets LOCKSTEP_PYTHON to an environment with the modules of requirements.txt. The tests keep the system's Python and its modules if the
# machine cannot have that environment. They also keep a LOCKSTEP_PYTHON that the user has set.
set_up_python() {
  [ -z "${LOCKSTEP_PYTHON-}" ] && [ "${LOCKSTEP_PACKAGES-}" != none ] || return 0
  if ! has_current_python && [ -z "$(conda_installer)" ]; then
    echo "PATH has neither $(current_python) nor micromamba. The tests use the system's Python, and its linters count as skipped."
    return 0
  fi
  local into=$root/build/venv
  install_python_modules "$into" "$root/.ci/requirements.txt" "$root/.ci/regenerate_etcd3.py" || return
  export LOCKSTEP_PYTHON=$into/bin/python3
}

# A version manager may have the program without the version, so this runs it. Debian has ensurepip in a separate package.
has_current_python() {
  "$(current_python)" -c 'import ensurepip' >/dev/null 2>&1
}

# install_python_modules FOLDER REQUIREMENTS [SCRIPT]: makes FOLDER an environment with these modules, and then runs SCRIPT in it.
# It does nothing if FOLDER was made from the same files. The note is written last, so an interrupted installation starts again.
install_python_modules() {
  local into=$1 requirements=$2 script=${3-} wanted
  wanted=$(cat "$root/.python-version" "${@:2}")
  [ ! -x "$into/bin/python3" ] || [ "$wanted" != "$(cat "$into/installed" 2>/dev/null)" ] || return 0

  echo "installing the modules of ${requirements#"$root"/} in ${into#"$root"/}/"
  rm -rf "$into"
  if has_current_python; then
    quietly "$into.log" "$(current_python)" -m venv "$into" || return
  elif [ -n "$(conda_installer)" ]; then
    run_conda_installer "$(conda_installer)" create "$into" "python=$(cat "$root/.python-version")" pip || return
  else
    quietly "$into.log" "$(test_python)" -m venv "$into" || return
  fi
  quietly "$into.log" "$into/bin/python3" -m pip install --no-cache-dir --requirement "$requirements" || return
  [ -z "$script" ] || quietly "$into.log" "$into/bin/python3" "$script" || return
  echo "$wanted" >"$into/installed"
}
