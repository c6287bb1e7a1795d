#!/usr/bin/env python3
"""Generates a man page, bash completion or the command-line reference from the output of a program's `--help`.

usage: from_help.py PROGRAM man VERSION TEMPLATE OUTPUT
       from_help.py PROGRAM completion OUTPUT
       from_help.py PROGRAM reference OUTPUT

In a man page template, the line `@flags@` becomes the flags of lockstepd, the line `@commands@` becomes the commands of lockstep, and
`@version@` becomes VERSION. apps/lib/runs/command_table.cc and apps/lib/hosting/settings/usage.cc define the layouts that this script
reads.
"""
import re
import subprocess
import sys
import textwrap
from dataclasses import dataclass
from pathlib import Path

# A row of a two-column list. Continuation lines are indented further.
ROW = re.compile(r'^  (\S.*?)(?:  +(.*(?:\n {3,}.*)*))?$', re.MULTILINE)
FLAG = re.compile(r'--[a-z0-9-]+')


def help_of(program: str, *words: str) -> str:
    return subprocess.run([program, *words, '--help'], stdout=subprocess.PIPE, text=True, check=True).stdout


def rows(block: str) -> list[tuple[str, str]]:
    return [(left, ' '.join(right.split())) for left, right in ROW.findall(block)]


def blocks(text: str) -> list[str]:
    return text.strip().split('\n\n')


@dataclass
class Command:
    group: str
    name: str
    summary: str
    help: str

    def block(self, start: str) -> str:
        """The rest of the paragraph that begins with `start`, or an empty string."""
        return next((block[len(start):] for block in blocks(self.help) if block.startswith(start)), '')

    @property
    def synopsis(self) -> str:
        return self.block('Usage: ')

    @property
    def flags(self) -> list[str]:
        return [flag for left, _ in rows(self.block('Flags:')) for flag in FLAG.findall(left)]


def commands_of(program: str) -> list[Command]:
    """The entries of the command table, in order. Entries that share a name print their help texts together."""
    commands: list[Command] = []
    for block in blocks(help_of(program)):
        for left, summary in rows(block):
            words = [word for word in left.split() if word.islower()]
            name = ' '.join(words)
            text = help_of(program, *words).split('\n\n\n')[sum(command.name == name for command in commands)]
            commands.append(Command(block.partition(':')[0], name, summary, text))
    return commands


def roff(text: str) -> str:
    """Escapes text so that hyphens can be copied from the page, and so that the line is not a roff request."""
    text = text.replace('\\', '\\e').replace('-', '\\-')
    return '\\&' + text if text.startswith(('.', "'")) else text


def roff_block(block: str) -> list[str]:
    if not rows(block):
        return ['.PP', roff(' '.join(block.split()))]
    lines = ['.PP', roff(block.partition('\n')[0])]
    for left, right in rows(block):
        lines += ['.TP', f'\\fB{roff(left)}\\fR', roff(right)] if right else ['.IP', roff(left)]
    return lines


def man_page(program: str, version: str, template: str) -> str:
    lines: list[str] = []
    for line in template.splitlines():
        if line == '@flags@':
            lines += [line for block in blocks(help_of(program)) if rows(block) for line in roff_block(block)]
        elif line == '@commands@':
            for command in commands_of(program):
                if (heading := f'.SH {command.group.upper()}') not in lines:
                    lines.append(heading)
                lines += [f'.SS "{roff(command.synopsis)}"', *(line for block in blocks(command.help)[1:] for line in roff_block(block))]
        else:
            lines.append(line.replace('@version@', version))
    return '\n'.join(lines) + '\n'


# The function matches the words before the cursor against the cases. Where it offers nothing, bash completes file names.
COMPLETION = """\
# Bash completion for {name}, generated from its --help.
_{name}() {{
  local current=${{COMP_WORDS[COMP_CWORD]}} before="${{COMP_WORDS[*]:1:COMP_CWORD-1}}" words= flags=
  case "$before " in
{cases}
  esac
  [[ $current != -* ]] || words="$flags --help"
  mapfile -t COMPREPLY < <(compgen -W "$words" -- "$current")
}}
complete -o default -F _{name} {name}
"""


def command_cases(commands: list[Command]) -> list[str]:
    following: dict[str, list[str]] = {}  # the words that may follow exactly these words
    flags: dict[str, list[str]] = {}
    for command in commands:
        words = command.name.split()
        for count, word in enumerate(words):
            for before in (words[:count], ['help', *words[:count]]):
                following.setdefault(' '.join(before), []).append(word)
        if loads := rows(command.block('Loads:')):
            following[command.name] = [left for left, _ in loads]
        flags.setdefault(command.name, []).extend(command.flags)
    following[''].append('help')

    def assign(variable: str, values: list[str]) -> str:
        return f"{variable}='{' '.join(dict.fromkeys(values))}'"

    scenarios = [name for command in commands for name in command.block('Scenarios:').replace(',', ' ').split()]
    return [f"*' --scenario ') {assign('words', scenarios)} ;;",
            *(f"'{before} ') {assign('words', words)} ;;&" for before, words in following.items()),
            *(f"'{name} '*) {assign('flags', names)} ;;" for name, names in flags.items())]


def completion(program: str) -> str:
    flags = [flag for left, _ in rows(help_of(program)) for flag in FLAG.findall(left)[:1]]
    cases = [f"*) flags='{' '.join(flags)}' ;;"] if flags else command_cases(commands_of(program))
    return COMPLETION.format(name=Path(program).name, cases='\n'.join(f'    {case}' for case in cases))


REFERENCE = """\
# Command-line reference

<!-- Generated from the command table in apps/lockstep/main.cc. Do not edit; run `ninja -C build cli-reference`. -->

This page lists the commands of `lockstep`. `lockstep COMMAND --help` and `man lockstep` also describe each flag and its default.

Flags and arguments come in any order. A value follows a space or `=`. Sizes accept a unit: `K`, `M` and `G` are powers of 1000,
and `KiB`, `MiB` and `GiB` are powers of 1024. `replay` and `report` detect whether their argument is a trace, a flight recording or a
data directory. A simulator that you build with `runs::Program` has the commands under [Simulate](#simulate). A command that cannot
write its standard output exits with 2.
{groups}
## lockstepd

The server takes etcd's flags. `lockstepd --help` and `man lockstepd` list each flag with its default.
[Configuration](../operating/configuration.md) explains environment variables, the configuration file and exit codes.
"""


def reference(program: str) -> str:
    lines: list[str] = []
    for command in commands_of(program):
        if (heading := f'## {command.group}') not in lines:
            lines += ['', heading]
        example = command.block('Example:').strip()
        lines += ['', f"### `{command.synopsis.removesuffix(' [FLAGS]')}`", '', f'{command.summary[0].upper()}{command.summary[1:]}.', '']
        items = [f'Example: `{example}`', 'Flags: ' + ', '.join(f'`{flag}`' for flag in command.flags),
                 'Exit codes: ' + ' '.join(command.block('Exit codes:').split())]
        lines += [textwrap.fill(item, 160, initial_indent='- ', subsequent_indent='  ', break_on_hyphens=False) for item in items]
    return REFERENCE.format(groups='\n'.join(lines) + '\n')


def main(program: str, what: str, *arguments: str) -> None:
    if what == 'man':
        text = man_page(program, arguments[0], Path(arguments[1]).read_text(encoding='utf-8'))
    else:
        text = {'completion': completion, 'reference': reference}[what](program)
    Path(arguments[-1]).write_text(text, encoding='utf-8')


if __name__ == '__main__':
    main(*sys.argv[1:])
