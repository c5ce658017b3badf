"""Runs the Chromium inside Qt WebEngine for drivers.js.

Each line of standard input is one JSON command: open, evaluate or screenshot. Each command gets one
JSON line in response, with a `value` or a `failure`. A page's errors are lines with an `error`.
"""

import json
import os
import sys

from PyQt6.QtCore import QSocketNotifier, QUrl
from PyQt6.QtWebEngineCore import QWebEnginePage
from PyQt6.QtWebEngineWidgets import QWebEngineView
from PyQt6.QtWidgets import QApplication

# Qt does not await a script's promise, so the script logs its result after this prefix.
RESULT = "result for the test: "


def send(message: object) -> None:
    print(json.dumps(message), flush=True)


class Page(QWebEnginePage):
    def javaScriptConsoleMessage(
        self, level: QWebEnginePage.JavaScriptConsoleMessageLevel, message: str, line: int, source: str
    ) -> None:
        if message.startswith(RESULT):
            send(json.loads(message.removeprefix(RESULT)))
        elif level == QWebEnginePage.JavaScriptConsoleMessageLevel.ErrorMessageLevel:
            send({"error": f"{source}:{line}: {message}"})


def execute(view: QWebEngineView) -> None:
    line = sys.stdin.readline()
    if not line:
        QApplication.quit()
        return
    command: dict[str, str] = json.loads(line)
    if "open" in command:
        load(view, command["open"])
    elif "screenshot" in command:
        is_saved = view.grab().save(command["screenshot"])
        send({} if is_saved else {"failure": f"cannot write {command['screenshot']}"})
    else:
        view.page().runJavaScript(
            f"(async () => {command['evaluate']})()"
            ".then((value) => ({ value }), (error) => ({ failure: String(error) }))"
            f".then((result) => console.info({json.dumps(RESULT)} + JSON.stringify(result)))"
        )


def load(view: QWebEngineView, url: str) -> None:
    # Qt also reports a change of the URL's fragment as a finished load, so listen only once.
    def finish(is_loaded: bool) -> None:
        view.loadFinished.disconnect(finish)
        send({} if is_loaded else {"failure": f"cannot load {url}"})

    view.loadFinished.connect(finish)
    view.load(QUrl(url))


def main() -> None:
    os.environ["QT_QPA_PLATFORM"] = "offscreen"
    os.environ["QT_QUICK_BACKEND"] = "software"
    # Chromium's sandbox does not start as root, and the tests load only the project's own pages.
    os.environ["QTWEBENGINE_CHROMIUM_FLAGS"] = "--disable-gpu --no-sandbox --no-proxy-server --lang=zh-CN"
    application = QApplication(["browser"])
    view = QWebEngineView()
    view.setPage(Page(view))
    view.page().profile().setHttpAcceptLanguage("zh-CN")
    view.resize(1280, 800)
    view.show()
    commands = QSocketNotifier(sys.stdin.fileno(), QSocketNotifier.Type.Read)
    commands.activated.connect(lambda: execute(view))
    application.exec()


if __name__ == "__main__":
    main()
