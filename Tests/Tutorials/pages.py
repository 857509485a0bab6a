"""Cuts a tutorial into steps: pieces of script, each with the result that the page prints after it."""

import re
import textwrap
from dataclasses import dataclass

FENCE = re.compile(r"^[ \t>]*```\w*[ \t]*\n(.*?)^[ \t>]*```[ \t]*$", re.S | re.M)
CHINESE = re.compile(r"[\u4e00-\u9fff]")
LITERAL = re.compile(r'//[^\n]*|/\*.*?\*/|"(?:\\.|[^"\\\n])*"|\'(?:\\.|[^\'\\\n])*\'', re.S)
# A line of Python, a shell, Java, C++, another SQL or a configuration file.
FOREIGN = re.compile(
    r"""^\s*(?:import\s+[\w.]+|from\s+[\w.]+\s+import|def\s+\w+\(.*\)\s*(?:->.*)?:\s*(?:\#.*)?$|for\s[^(]*\sin\s.*:\s*$
    |.*\b(?:pd|np|plt|ddb|torch|os|sns)\.\w+[(.]|\w+\.(?:run|upload|connect)\(|\#include\s*[<"][\w/]+(?:\.h|>)|\#!|\#\s
    |(?:public|private|static|void|std::|extern|using\snamespace|ConstantSP|DBConnection)\b|<[?/]?\w+[^>]*>.*</\w+>
    |(?:\$|sudo|cd|sh|bash|vim?|cat|tar|unzip|wget|curl|docker|kubectl|helm|pip3?|python3?|java|git|mkdir|chmod|cp|mv
    |ps|ls|yum|apt|apt-get|export|systemctl|nohup|kill|make|cmake
    |conda|npm|ulimit|gdb|source|rpm|echo|grep|scp|mvn)\s+[^\s=(]
    |(?:\w+SP|int|const\sint|function|async|let|var)\s+\w+\s*[=(]|with\s\w+\(|[a-z]\w*(?:\.\w+){2,}=
    |\[Unit\]|\w+Operator\(
    |[\w.]+=(?:/\w|\d+\.\d+\.\d+\.\d|plugins::)|for\s*\(int\s|(?:SQL|mysql|postgres)[>=]|tensor\(\[\[
    |\#\#|.*├──|.*\blambda\s\w+:|[A-Z]\w+\s\w+\s*=\s*(?:new\s|\.\.\.|\([A-Z]|[A-Z]\w+\.)
    |\./\w|\[\w+@|localSite=|mode=(?:controller|agent)|[\w.]+:\d+:\w+,\w+|\d{4}-\d\d-\d\d[ T]\d\d:.*<[A-Z]+>)""",
    re.X | re.M,
)
STATEMENT = re.compile(
    r"[\w\]!}]\s?\(|^\s*&?[A-Za-z_][\w\[\]`,.:\s]*[-+*]?=|^\s*(?:select|exec|update|delete|insert|use|share|create|drop"
    r"|alter|undef|module|go|timer|class|def|print)\b|^\s*[A-Za-z_]\w*(?:\[.*\]|\.\w+|\s*[-+*<>=]+\s*\w+)?\s*;?\s*$",
    re.I,
)
# The signature of a function, or code from which parts are left out.
FRAGMENT = re.compile(
    r"\A\s*[\w:!]+\([\w\s,|.]*\[[a-z]\w*(?:\]\s*[,)]|=)|(?:^|[{,])\s*(?:\.{3,}|…+)\s*(?:$|[},])", re.M
)
SHOWN = re.compile(
    r"^\s*(?:-{2,}[- ]*$|#0\b|(?:label\s+)?col\d\s+col\d|\w+\t+\w+(?:\t+\w+)*\s*$"
    r"|[\w.:]*\s*->\s*[^a-z\s]|[\[(]?-?\d[\d.:,\sTMe+-]*[\])]?\s*$)"
)
OUTPUT_MARK = re.compile(
    r"^[ \t]*(?:(?://+|/\*|#)?\s*(?:output|输出(?:结果)?|返回)\s*(?:[:：]|$)|>>|>(?=\d)|(?==>|.* => |Time elapsed))"
    r"[ \t]*(.*)",
    re.I | re.M,
)
ERROR = re.compile(
    r"Syntax Error|RefId|Usage:| => |\b[Cc]an(?:'t|not| not)\b|\bmust\b|\bnot allowed\b"
    r"|报错|抛出|not support|overflow|out of"
)


@dataclass
class Step:
    """`block` is the number of a code block of the page, from 1, or the name of an attachment."""

    block: str
    script: str
    printed: str = ""
    is_table: bool = False  # The printed result is a table of the page's text, which may be about something else.


def bare(script: str) -> str:
    """Returns the script without its comments and the contents of its strings."""
    return LITERAL.sub(lambda found: '""' if found[0][0] in "\"'" else "\n" * found[0].count("\n"), script)


def is_script(text: str) -> bool:
    code: str = bare(re.sub(r"^\s*>+", "", text, flags=re.M))
    lines: list[str] = [line for line in code.splitlines() if line.strip()]
    if not lines or FOREIGN.search(code) or re.match(r'\s*[{\[]\s*(?:""|\{)', code) or CHINESE.match(lines[0].strip()):
        return False
    if FRAGMENT.search(code) and not OUTPUT_MARK.search(text) and "---" not in code and "#0" not in code:
        return False
    if len(lines) > 1 and re.fullmatch(r"\s*-{2,}[- ]*", lines[1]) or " => " in lines[0]:
        return False
    return bool(STATEMENT.search(lines[0]) or re.match(r"\s*(?:>|@\w|try\b|for\b|if\b)", text)) or bool(
        not SHOWN.match(lines[0]) and sum(bool(STATEMENT.search(line)) for line in lines) * 2 > len(lines)
    )


def is_open(script: str) -> bool:
    code: str = bare(script)
    return sum(map(code.count, "([{")) > sum(map(code.count, ")]}")) or code.rstrip().endswith((",", "="))


def marked(comment: re.Match[str]) -> str:
    """Gives a comment that shows a result a mark, and removes any other."""
    body: str = re.sub(r"\A\s*(?:output|输出)\s*[:：]?|\A *\w+ *\n(?=.*\n *---)", "", comment[1], flags=re.I)
    is_result: bool = body != comment[1] or any(SHOWN.match(line) for line in body.splitlines()[:4])
    return f"/* output:\n{body.strip()}\n*/" if is_result else ""


def cut(block: str, text: str) -> list[Step]:
    """Separates the script of a block from the results in it, which follow a prompt's line or a mark."""
    lines: list[str] = re.sub(r"^[ \t]*/\*(.*?)\*/", marked, text, flags=re.M | re.S).splitlines()
    has_prompt: bool = bool(re.search(r"^\s*>\s*[A-Za-z(\[]", text, re.M)) and not is_open(text.split(">")[0])
    steps: list[Step] = [Step(block, "")]
    closing: str = ""  # The end of the result that is being read: "*/", or "\n" for an empty line.
    for line, following in zip(lines, [*lines[1:], ""], strict=True):
        step: Step = steps[-1]
        mark: re.Match[str] | None = OUTPUT_MARK.match(line)
        is_prompt: bool = has_prompt and bool(re.match(r"\s*>(?!>)", line))
        if closing == "*/" or closing and line.strip() and not is_prompt and not ends_result(step, line):
            step.printed += re.sub(r"^\s*//|\*/", "", line) + "\n"
            closing = "" if "*/" in line else closing
            continue
        closing = ""
        if line.strip() and not is_prompt and (mark or step.script.strip()) and not is_open(step.script):
            has_rule: bool = bool(re.fullmatch(r"\s*-{2,}[- ]*", following))
            is_shown: bool = has_rule or bool(SHOWN.match(line)) and not line.rstrip().endswith(";")
            is_code: bool = bool(STATEMENT.search(bare(line)) or re.fullmatch(r"\s*(?:@\w+\s*)?", bare(line)))
            if mark or is_shown or has_prompt and not is_code:
                step.printed += (mark[1].replace("*/", "") if mark else line) + "\n"
                closing = "*/" if "/*" in line and "*/" not in line else "\n"
                continue
        if step.printed and line.strip():
            steps.append(Step(block, ""))
        steps[-1].script += (line.lstrip().lstrip(">") if is_prompt else line) + "\n"
        if trailing := re.search(r"\S\s*//\s*output\s*[:：]\s*(\S.*)", line, re.I):
            steps[-1].printed = trailing[1] + "\n"
    return [step for step in steps if bare(step.script).strip()]


def ends_result(step: Step, line: str) -> bool:
    """Whether a line directly after a printed result is script again."""
    is_call: bool = bool(re.match(r"\s*(?:[A-Za-z_][\w.]*!?\(|[A-Za-z_]\w*\s*=|select |exec )", line))
    return is_call and bool(step.printed.strip()) and not ERROR.search(line)


def steps_of(page: str) -> list[Step]:
    # Some pages begin inside a code block.
    page = page if page.count("```") % 2 == 0 else "```\n" + page
    steps: list[Step] = []
    blocks: list[re.Match[str]] = list(FENCE.finditer(page))
    for number, block in enumerate(blocks, 1):
        text: str = textwrap.dedent(block[1].replace("\u00a0", " "))
        if not is_script(text):
            is_next: bool = bool(steps) and steps[-1].block == str(number - 1) and not steps[-1].printed
            if is_next and block.start() - blocks[number - 2].end() < 60 and not FOREIGN.search(text):
                steps[-1].printed = text
            continue
        own: list[Step] = cut(str(number), text)
        steps += own
        table: re.Match[str] | None = re.match(r"[^|`#]{0,60}((?:^[ \t]*\|.*\n)+)", page[block.end() :], re.M)
        if own and table and not own[-1].printed:
            own[-1].printed = table[1].replace("\\", "").replace("**", "")
            own[-1].is_table = True
    return steps
