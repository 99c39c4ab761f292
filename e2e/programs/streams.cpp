// The parts of the C++ library that the documented recipe must link.
#include <ctime>
#include <fstream>
#include <iostream>
#include <random>
#include <vector>

int main(int, char **argv) {
  std::mt19937 random(std::stoi(argv[1]));
  std::ofstream("numbers") << random() << ' ' << 1.5L << '\n';
  std::vector<std::string> lines(1);
  std::getline(std::ifstream("numbers"), lines.at(0));
  std::cout << lines.at(0) << ' ' << (std::clock() >= 0) << std::endl;
}
