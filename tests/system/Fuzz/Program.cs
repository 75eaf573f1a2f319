// The harness for afl++; see README.md.
using Failover.Fuzz;
using SharpFuzz;

switch (args)
{
    case ["corpus", var directory, var recordedScripts]:
        Corpus.Write(directory, File.ReadLines(recordedScripts).Where(line => line is [>= 'a' and <= 'z', ..]));
        break;
    case ["replay", var file]:
        Run(new MemoryStream(File.ReadAllBytes(file)));
        break;
    default:
        Fuzzer.OutOfProcess.Run(Run);
        break;
}

static void Run(Stream stream)
{
    using var input = new MemoryStream();
    stream.CopyTo(input);
    if (input.ToArray() is [var target, .. var bytes])
        Targets.All[target % Targets.All.Length](bytes);
}
