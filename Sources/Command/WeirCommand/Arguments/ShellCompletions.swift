/// The completions of the shells, made from the options of the command.
package enum ShellCompletions {
  package static func script(for shell: Shell) -> String {
    switch shell {
    case .bash: bash
    case .zsh: zsh
    case .fish: fish
    }
  }

  /// Sourced from `.bashrc`, or a file in `/etc/bash_completion.d`.
  private static var bash: String {
    let choices = CommandOption.all.compactMap { option -> String? in
      guard case .oneOf(let words, _) = option.operand else { return nil }
      return
        "    \(option.names.joined(separator: "|"))) COMPREPLY=($(compgen -W \"\(words.joined(separator: " "))\" -- \"$word\")); return ;;"
    }
    let texts = CommandOption.all.filter { [.script, .moment].contains($0.operand) }.flatMap(\.names)
      .joined(separator: "|")
    let directories = CommandOption.all.filter { $0.operand == .directory }.flatMap(\.names).joined(separator: "|")
    let files = CommandOption.all.filter { $0.operand == .file }.flatMap(\.names).joined(separator: "|")
    // Those before the script whose next word belongs to them.
    let withOperand = CommandOption.all.filter { option in
      switch option.operand {
      case .directory, .file, .oneOf, .moment: true
      default: false
      }
    }.flatMap(\.names).joined(separator: "|")
    let subcommands = Subcommand.optionNames.map { "    \($0.word)) options='\($0.names.joined(separator: " "))' ;;" }
    return """
      _weir() {
        local word=${COMP_WORDS[COMP_CWORD]} before=${COMP_WORDS[COMP_CWORD-1]} index script=
        for ((index = 1; index < COMP_CWORD; index++)); do
          case ${COMP_WORDS[index]} in
            \(withOperand)) ((index++)) ;;
            -c|[^-]*|-) script=${COMP_WORDS[index]}; break ;;
          esac
        done
        local options=
        case $script in
      \(subcommands.joined(separator: "\n"))
        esac
        if [[ -n $options && $word == -* ]]; then
          COMPREPLY=($(compgen -W "$options" -- "$word")); return
        elif [[ -n $script && ( $script != -c || $before != -c ) ]]; then
          COMPREPLY=($(compgen -f -- "$word")); return
        fi
        case $before in
      \(choices.joined(separator: "\n"))
          \(texts)) return ;;
          \(directories)) COMPREPLY=($(compgen -d -- "$word")); return ;;
          \(files)) COMPREPLY=($(compgen -f -- "$word")); return ;;
        esac
        if [[ $word == -* ]]; then
          COMPREPLY=($(compgen -W "\(CommandOption.all.flatMap(\.names).joined(separator: " "))" -- "$word"))
        else
          COMPREPLY=($(compgen -W "\(Subcommand.words)" -- "$word") $(compgen -d -- "$word") $(compgen -f -X '!*.dos' -- "$word"))
        fi
      }
      complete -o filenames -F _weir weir

      """
  }

  /// A file `_weir` in a directory of `$fpath`.
  private static var zsh: String {
    let options = CommandOption.all.flatMap { option in
      option.names.map { "  '\($0)[\(option.summary)]\(zshOperand(option.operand))'" }
    }
    let subcommands = Subcommand.optionNames.map {
      "  *' \($0.word) '*) if [[ $PREFIX == -* ]]; then compadd -- \($0.names.joined(separator: " ")); else _files; fi; return ;;"
    }
    return """
      #compdef weir
      case " ${words[2,CURRENT-1]} " in
      \(subcommands.joined(separator: "\n"))
      esac
      _arguments \\
      \(options.joined(separator: " \\\n")) \\
        '1:script:{ compadd \(Subcommand.words); _files -g "*.dos" }' \\
        '*:argument:_files'

      """
  }

  private static func zshOperand(_ operand: CommandOption.Operand) -> String {
    switch operand {
    case .none, .number: ""
    case .script: ":script:"
    case .moment: ":moment:"
    case .files: ":file:_files -g \"*.dos\""
    case .directory: ":directory:_files -/"
    case .file: ":file:_files"
    case .oneOf(let words, _): ":word:(\(words.joined(separator: " ")))"
    }
  }

  /// A file `weir.fish` in `~/.config/fish/completions`.
  private static var fish: String {
    let options = CommandOption.all.map { option in
      let names = option.names.map { $0.hasPrefix("--") ? "-l \($0.dropFirst(2))" : "-s \($0.dropFirst())" }.joined(
        separator: " ")
      return "complete -c weir \(names) -d '\(option.summary)'\(fishOperand(option.operand))"
    }
    let subcommands = Subcommand.optionNames.flatMap { word, names in
      names.map { "complete -c weir -n '__fish_seen_subcommand_from \(word)' -l \($0.dropFirst(2))" }
    }
    let scripts = "complete -c weir -k -a '(__fish_complete_suffix .dos) \(Subcommand.words)'"
    return ([scripts] + options + subcommands).joined(separator: "\n") + "\n"
  }

  private static func fishOperand(_ operand: CommandOption.Operand) -> String {
    switch operand {
    case .none, .number: ""
    case .script, .moment: " -x"
    case .files, .file: " -r"
    case .directory: " -x -a '(__fish_complete_directories)'"
    case .oneOf(let words, _): " -x -a '\(words.joined(separator: " "))'"
    }
  }
}
